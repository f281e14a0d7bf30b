import { createHash, randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import type { CometbftBinary } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { until } from '@hoodcloud/testkit/until';
import { CHAIN } from '../e2e/cometbft-chain-files.ts';
import { type LiveFleet, startLiveFleet } from '../e2e/live-fleet.ts';
import { OperatorApi } from '../faults/operator-api.ts';
import { Ansible } from './ansible/ansible.ts';
import { type Figure, medianFigures, printFigures } from './figures.ts';
import { withSharedStores } from './shared-stores.ts';

/**
 * Total time to upgrade ten validators on ten systemd hosts, one at a time, to a release of 100 MB. It is compared with
 * Ansible running the same steps and the same health check, with pipelining over persistent SSH connections.
 * `npm run bench -- ansible [ROUNDS]`: defaults to 5. Needs sshd and Python 3.
 */
const ROUNDS = Number(process.argv[2] ?? 5);
const HOSTS = Array.from({ length: 10 }, (_, index) => `host-${index}`);
const RELEASE_BYTES = 100_000_000;

await withSharedStores(async () => {
  const fleet = await startLiveFleet(HOSTS, { health: { health_wait_seconds: 0, stable_seconds: 0 }, adapt: enlarge });
  try {
    printFigures(await compare(fleet));
  } finally {
    await fleet.dispose();
  }
});

/** The loader ignores what follows the program. */
async function enlarge(binary: CometbftBinary, folder: string): Promise<CometbftBinary> {
  const program = await readFile(binary.path);
  const content = Buffer.concat([program, randomBytes(RELEASE_BYTES - program.length)]);
  const path = join(folder, binary.release);
  await writeFile(path, content, { mode: 0o755 });
  return { ...binary, path, sha256: createHash('sha256').update(content).digest('hex') };
}

async function compare(fleet: LiveFleet): Promise<Figure[]> {
  const { key } = await createApiKey(fleet.plane.db, { name: 'bench', createdBy: 'test' });
  const api = new OperatorApi(fleet.plane.url, key);
  const ansible = await Ansible.reach(fleet.nodes);
  const artifacts = await ArtifactServer.listen(fleet.plane.gateway.replace(/:\d+$/, ''));
  try {
    const url = artifacts.publish(fleet.old.release, await readFile(fleet.old.path));
    const rounds: Figure[][] = [];
    while (rounds.length < ROUNDS) {
      const oursS = await seconds(() => rollOut(fleet, api));
      // Ansible switches the release back, so that every round starts from the same one.
      const ansibleS = await seconds(() => ansible.upgrade({ url, sha256: fleet.old.sha256 }));
      await untilAllRun(fleet, fleet.old.release);
      console.log(`ours ${oursS.toFixed(1)} s, Ansible ${ansibleS.toFixed(1)} s`);
      rounds.push([
        { name: 'ten_hosts', value: oursS, unit: 's', better: 'lower' },
        { name: 'ten_hosts_by_ansible', value: ansibleS, unit: 's', better: 'lower' },
        { name: 'ten_hosts_ratio_to_ansible', value: oursS / ansibleS, unit: '×', better: 'lower', goal: 0.5 },
      ]);
    }
    return medianFigures(rounds);
  } finally {
    await artifacts.close();
    await ansible.dispose();
  }
}

async function rollOut({ plane, next }: LiveFleet, api: OperatorApi): Promise<void> {
  const wanted = { chain_profile_id: CHAIN, node_type: 'validator', upgrade_id: next.release, strategy: 'rolling' };
  const { id } = await api.post<{ id: string }>('/rollouts', { ...wanted, health_wait_ms: 0 });
  await api.post(`/rollouts/${id}/start`, {});
  await until('the rollout to end', async () => {
    const row = await plane.db.selectFrom('rollouts').select('status').where('id', '=', id).executeTakeFirstOrThrow();
    if (['failed', 'canceled', 'paused'].includes(row.status)) throw new Error(`the rollout is ${row.status}`);
    return row.status === 'completed';
  });
}

/** Waits until the agents have reported what Ansible changed. */
async function untilAllRun({ plane, nodes }: LiveFleet, version: string): Promise<void> {
  await until(`every node to be known by ${version}, healthy`, async () => {
    const rows = await plane.db
      .selectFrom('node_config_state as s')
      .innerJoin('nodes as n', 'n.id', 's.node_id')
      .select(['s.binary_version', 'n.state'])
      .execute();
    return (
      rows.length === nodes.length && rows.every((row) => row.binary_version === version && row.state === 'healthy')
    );
  });
}

async function seconds(work: () => Promise<void>): Promise<number> {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
}
