import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { openPool } from '@hoodcloud/controlplane/db/database';
import { type MeasuredStores, startTemporalOnPostgres } from '@hoodcloud/testkit/bare-engine/temporal-on-postgres';
import { FleetProcess } from '@hoodcloud/testkit/fleet-simulator/fleet-process';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import type { SimulatedIdentity } from '@hoodcloud/testkit/fleet-simulator/simulated-agent';
import { ALL_GOOD } from '@hoodcloud/testkit/fleet-simulator/upgrade-script';
import { until } from '@hoodcloud/testkit/until';
import { manifestFor, writeChain, writeManifest } from '../../e2e/stack/chain-folder.ts';
import { ControlPlane } from '../../e2e/stack/control-plane.ts';
import type { Programs } from '../../e2e/stack/programs.ts';
import { BINARY, NODE_TYPE } from '../../e2e/stack/tiny-host.ts';
import { releaseOf } from '../../faults/fleet.ts';
import { OperatorApi } from '../../faults/operator-api.ts';

const BEFORE = releaseOf(0);

/** All roles and stores on this machine, and a simulated fleet that is connected. */
export interface RolloutStand {
  readonly plane: ControlPlane;
  readonly stores: MeasuredStores;
  readonly pool: ReturnType<typeof openPool>;
  readonly api: OperatorApi;
  readonly fleet: FleetProcess;
}

interface StandOptions {
  readonly programs: Programs;
  readonly nodes: number;
  /** There is a release for each. */
  readonly rounds: number;
  readonly heartbeatMs: number;
  readonly connectsPerSecond?: number;
}

/** A stand before it has nodes. */
export type EmptyStand = Pick<RolloutStand, 'plane' | 'pool' | 'api'>;

/** What the agents of a chain from `insertChain` report at first. */
export const REPORTED = { binaryName: BINARY, running: BEFORE.checksum, heightMetric: 'tiny_height' };

/** Runs all roles on empty stores for as long as `work` takes. */
export async function onEmptyStand<Result>(
  programs: Programs,
  { databaseUrl, temporalAddress }: Pick<MeasuredStores, 'databaseUrl' | 'temporalAddress'>,
  work: (stand: EmptyStand) => Promise<Result>,
): Promise<Result> {
  const env = { HOODCLOUD_API_REQUESTS_PER_MINUTE: '100000' };
  const plane = await ControlPlane.start({ programs, databaseUrl, temporalAddress, env });
  const pool = openPool(databaseUrl, { max: 2, onIdleError: () => undefined });
  try {
    const { key } = await createApiKey(plane.db, { name: 'bench', createdBy: 'test' });
    return await work({ plane, pool, api: new OperatorApi(plane.url, key) });
  } finally {
    await pool.end();
    await plane.dispose();
  }
}

/** Adds a chain with its nodes and a release for each round. */
export function insertChain(
  { plane, pool }: EmptyStand,
  chain: string,
  { nodes, rounds }: Pick<StandOptions, 'nodes' | 'rounds'>,
): Promise<SimulatedIdentity[]> {
  const releases = Array.from({ length: rounds + 1 }, (_, round) => releaseOf(round));
  writeChain(plane.configDir, chain, { known: releases });
  for (const release of releases.slice(1)) {
    writeManifest(plane.configDir, manifestFor(chain, release, `https://releases.example.org/${release.version}`));
  }
  const rows = { chainProfileId: chain, nodeType: NODE_TYPE, binaryName: BINARY, version: BEFORE.version };
  return insertFleet(pool, { ...rows, nodes, running: BEFORE.checksum, namePrefix: chain });
}

/** Uses its own databases, so that one fleet's rows do not slow another. They are deleted afterwards. */
export async function onRolloutStand<Result>(
  { programs, nodes, rounds, heartbeatMs, connectsPerSecond = 200 }: StandOptions,
  work: (stand: RolloutStand) => Promise<Result>,
): Promise<Result> {
  const stores = await startTemporalOnPostgres();
  return onEmptyStand(programs, stores, async (stand) => {
    const identities = await insertChain(stand, 'bench', { nodes, rounds });
    await stand.pool.query('analyze');
    const agents = { ...REPORTED, identities, heartbeatMs, script: ALL_GOOD, connectsPerSecond };
    const fleet = await FleetProcess.start({ ...agents, gateways: [stand.plane.gateway], tls: null });
    try {
      await until('all agents to be connected', async () => (await fleet.counts()).connected === nodes);
      return await work({ ...stand, stores, fleet });
    } finally {
      await fleet.stop();
    }
  }).finally(() => stores.dispose());
}

/** An `all_at_once` of the whole fleet to the release of a round, from 1 on. @returns its id; it isn't started */
export async function createRollout(api: OperatorApi, round: number, fields: object): Promise<string> {
  const wanted = {
    chain_profile_id: 'bench',
    node_type: NODE_TYPE,
    upgrade_id: releaseOf(round).version,
    strategy: 'all_at_once',
  };
  return (await api.post<{ id: string }>('/rollouts', { ...wanted, ...fields })).id;
}

/** Logs every thousand nodes. @throws if the rollout stops without completing, or no node finishes for minutes */
export async function untilCompleted(pool: RolloutStand['pool'], id: string): Promise<void> {
  for (let seen = 0; ;) {
    const { status, succeeded } = await until(`more than ${seen} nodes to have succeeded`, async () => {
      const { rows } = await pool.query('select status, succeeded_nodes as succeeded from rollouts where id = $1', [
        id,
      ]);
      return rows.find((row) => row.status !== 'running' || row.succeeded > seen);
    });
    if (status === 'completed') return;
    if (status !== 'running') throw new Error(`the rollout is ${status}`);
    if (Math.floor(succeeded / 1000) > Math.floor(seen / 1000)) console.log(`  ${succeeded} nodes have succeeded`);
    seen = succeeded;
  }
}
