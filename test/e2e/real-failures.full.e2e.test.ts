import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
import { createDockerLab, type DockerLab, dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { AGENT_ON_HOST, installAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { until, untilOrExplain } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { cometbftInDocker } from './real-failures/cometbft-in-docker.ts';
import { gethInDocker } from './real-failures/geth-in-docker.ts';
import { gethOnSystemd } from './real-failures/geth-on-systemd.ts';
import type { RealNode } from './real-failures/real-node.ts';
import { ControlPlane } from './stack/control-plane.ts';
import { bundlePrograms, type Programs } from './stack/programs.ts';
import { NODE_TYPE, writeRealChain } from './stack/real-chain.ts';
import { type Stores, sharedStores } from './stack/stores.ts';

/** CometBFT under systemd is the live chain's own test. */
const NODES = ['geth under systemd', 'geth in Docker', 'CometBFT in Docker'] as const;
const MINUTE = 60_000;

/** The hook that makes a geth v1.16.9 database readable by v1.17.10 and keeps it readable by v1.16.9. */
const COMPACT = {
  name: 'db-compact',
  at: 'after_install',
  command: ['{binary}', 'db', 'compact', '--datadir', '{data_dir}'],
  undo: 'none',
  repeatable: true,
};

/** Real releases that cannot run on the data of the previous release. */
describe.skipIf(!dockerAvailable())('an upgrade that cannot open the chain’s data', () => {
  let lab: DockerLab;
  let artifacts: ArtifactServer;
  let programs: Programs;
  let stores: Stores;
  let plane: ControlPlane;
  let nodes: Record<(typeof NODES)[number], RealNode>;

  beforeAll(async () => {
    const geth = await ensureGethReleases();
    const cometbft = await ensureCometbftReleases(['v0.38.21', 'v1.0.1']);
    const docker = await createDockerLab('gethbox');
    lab = docker.lab;
    artifacts = await ArtifactServer.listen(lab.hosts.controlAddress);
    programs = await bundlePrograms();
    stores = await sharedStores();
    plane = await ControlPlane.start({ programs, ...stores, bind: lab.hosts.controlAddress, heartbeatSeconds: 2 });
    nodes = {
      'geth under systemd': await gethOnSystemd(lab.hosts, geth),
      'geth in Docker': await gethInDocker(docker, lab.registry, geth),
      'CometBFT in Docker': await cometbftInDocker(await lab.up('cometbox'), lab.registry, lab.hosts.dir, cometbft),
    };
    for (const node of Object.values(nodes)) {
      const offered = await node.offer(artifacts);
      const withStep = { ...offered, upgradeId: `${offered.version}-with-step`, hooks: [COMPACT] };
      await writeRealChain(plane.configDir, node.chain, node.running, [offered, withStep]);
      await join(node);
    }
  }, 10 * MINUTE);

  afterAll(async () => {
    await plane?.dispose();
    await stores?.dispose();
    programs?.dispose();
    await artifacts?.close();
    await lab?.clean();
  });

  /** Adds the node, joins its agent, and waits until it is shown healthy with its version. */
  async function join({ chain, host, running, component }: RealNode): Promise<void> {
    const agent = {
      control_plane: { address: plane.gateway },
      state_dir: '/var/lib/hoodcloud',
      allow_http_hosts: [lab.hosts.controlAddress],
      components: [component],
    };
    await installAgent(host, JSON.stringify(agent), await plane.hoodctl.register(host.name, chain.id, NODE_TYPE));
    const node = () => plane.hoodctl.node(host.name);
    const probe = async () => {
      const { online, state, components } = await node();
      return online && state === 'healthy' && components[0]?.binary_version === running.version;
    };
    const log = () => host.exec('journalctl', '-u', AGENT_ON_HOST.unit, '-n', '20', '--no-pager', '-o', 'cat');
    await untilOrExplain(`${host.name} to be healthy with ${running.version}`, probe, () =>
      Promise.all([node(), log()]),
    );
  }

  it.each(NODES)(
    '%s is rolled back, keeps its height and state, and its error reaches the operator',
    async (name) => {
      const node = nodes[name];
      const before = await node.look();
      const words = ['--chain', node.chain.id, '--type', NODE_TYPE, '--strategy', 'rolling', '--start', '--watch'];
      const { code } = await plane.hoodctl.run('rollout', 'create', '--upgrade', node.refused, ...words);
      expect(code).not.toBe(0);

      const rollout = await plane.hoodctl.latestRollout();
      const { items } = await plane.hoodctl.get<{ items: RolloutNodeView[] }>(`/rollouts/${rollout.id}/nodes`);
      expect(items).toHaveLength(1);
      expect(items[0], items[0]?.error_message ?? '').toMatchObject({ status: 'rolled_back', attempt_count: 1 });
      expect(items[0]?.error_message).toMatch(node.refusal);

      expect(await node.runs()).toBe(node.running.checksum);
      const after = await until(`${name} to make blocks again`, async () => {
        const state = await node.look();
        return state.height > before.height ? state : null;
      });
      expect(after.kept).toEqual(before.kept);
      await plane.hoodctl.does('rollout', 'cancel', rollout.id, '--reason', 'the release needs a hook');
      await until(`the rollout of ${name} to end`, async () => {
        const { status } = await plane.hoodctl.get<RolloutDetail>(`/rollouts/${rollout.id}`);
        return status === 'canceled' ? true : null;
      });
    },
    5 * MINUTE,
  );

  it(
    'geth under systemd starts with that release when the manifest has the hook, and keeps its height and state',
    async () => {
      const node = nodes['geth under systemd'];
      const before = await node.look();
      const words = ['--chain', node.chain.id, '--type', NODE_TYPE, '--strategy', 'rolling', '--start', '--watch'];
      const upgrade = ['rollout', 'create', '--upgrade', `${node.refused}-with-step`, '--retry-failed', ...words];
      const refused = await plane.hoodctl.run(...upgrade);
      expect(refused.stdout + refused.stderr).toContain(
        'These hooks have no undo, so their changes remain after a rollback: db-compact',
      );

      const { code, stdout, stderr } = await plane.hoodctl.run(...upgrade, '--acknowledge-state-risk');
      expect(code, stdout + stderr).toBe(0);
      const rollout = await plane.hoodctl.latestRollout();
      const { items } = await plane.hoodctl.get<{ items: RolloutNodeView[] }>(`/rollouts/${rollout.id}/nodes`);
      expect(items[0], items[0]?.error_message ?? '').toMatchObject({ status: 'succeeded' });
      console.log(`geth with the hook: ${items[0]?.downtime_ms} ms of downtime`);
      expect(await node.runs()).not.toBe(node.running.checksum);

      const after = await until('geth to make blocks again', async () => {
        const state = await node.look();
        return state.height > before.height ? state : null;
      });
      expect(after.kept).toEqual(before.kept);
    },
    5 * MINUTE,
  );
});
