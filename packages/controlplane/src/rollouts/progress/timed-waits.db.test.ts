import { setTimeout as sleep } from 'node:timers/promises';
import { insertFleet } from '@hoodcloud/testkit/fleet-simulator/insert-fleet';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertPolicy, insertRollout } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ChainFiles } from '../../manifests/chain-files.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { updateRolloutProgress } from './rollout-progress.ts';

const HOUR_MS = 3_600_000;
const EVALUATION_MS = 50;
const DAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

const query = async (text: string, ...values: unknown[]) => (await database.pool.query(text, values)).rows;
const inHours = (hours: number) => new Date(Date.now() + hours * HOUR_MS);

interface Large {
  readonly id: string;
  readonly chain: string;
}

/** A running rollout of 500 nodes on a chain of its own. The first node is a batch by itself. */
async function large(chain: string, columns: Parameters<typeof insertRollout>[1]): Promise<Large> {
  const component = { binaryName: 'cometbft', version: 'v1.0.0', running: checksumOf('a') };
  const fleet = { ...component, nodes: 500, chainProfileId: chain, nodeType: 'validator', namePrefix: chain };
  await insertFleet(database.pool, fleet);
  const running = { status: 'running', targets_resolved_at: new Date() } as const;
  const id = await insertRollout(database.db, { chain_profile_id: chain, ...running, ...columns });
  await query(
    `insert into rollout_nodes (rollout_id, node_id, batch_index)
     select $1, id, (name <> $2 || '-00000')::int from nodes where chain_profile_id = $2`,
    id,
    chain,
  );
  return { id, chain };
}

const WAITS: [code: string, Parameters<typeof insertRollout>[1], (rollout: Large) => Promise<unknown>][] = [
  ['waiting_for_start_time', { start_at: inHours(1) }, async () => undefined],
  [
    'frozen',
    {},
    ({ chain }) => {
      const [from, to] = [inHours(-1).toISOString(), inHours(1).toISOString()];
      return insertPolicy(database.db, 'freeze', 'payout', { scope: { chains: [chain] }, from, to, reason: 'x' });
    },
  ],
  [
    'outside_window',
    {},
    ({ chain }) => {
      const window = {
        weekly: [{ days: [DAYS[inHours(72).getUTCDay()]], from: '02:00', to: '03:00' }],
        time_zone: 'UTC',
      };
      return insertPolicy(database.db, 'maintenance_window', 'night', { scope: { chains: [chain] }, ...window });
    },
  ],
  [
    'node_held',
    {},
    ({ chain }) =>
      query(
        `insert into node_holds (node_id, kind, actor, reason, expires_at)
         select id, 'hold', 'key:test', 'x', $2 from nodes where chain_profile_id = $1`,
        chain,
        inHours(1),
      ),
  ],
  [
    'canary_observation',
    { strategy: 'canary', health_wait_ms: HOUR_MS },
    ({ id }) =>
      query(
        `update rollout_nodes set status = 'succeeded', attempt_count = 1, started_at = now(), ended_at = now()
          where rollout_id = $1 and batch_index = 0`,
        id,
      ),
  ],
];

it.each(WAITS)('a large rollout that waits with %s sleeps for the time that is left', async (code, columns, hold) => {
  const rollout = await large(code, columns);
  await hold(rollout);
  let evaluatedAt = 0;
  const chains = new ChainFiles(() => '/nonexistent');
  chains.maxBlockIntervalMs = async () => {
    await sleep(EVALUATION_MS);
    evaluatedAt = Date.now();
    return null;
  };
  const sources: TargetSources = { chains, renderConfigs: async () => new Map() };

  const answer = await updateRolloutProgress(database.db, sources, rollout.id, []);

  const [{ last_decision: decision }] = await query('select last_decision from rollouts where id = $1', rollout.id);
  expect(decision.reasons).toContainEqual(expect.objectContaining({ code }));
  if (answer.kind !== 'wait') throw new Error(`the rollout does not wait: ${answer.kind}`);
  const sleptMs = (answer.forMs ?? Number.NaN) + (answer.gatherMs ?? 0);
  expect(sleptMs).toBeLessThanOrEqual(Date.parse(decision.until) - evaluatedAt + 1);
  expect(sleptMs).toBeGreaterThanOrEqual(Date.parse(decision.until) - Date.now() - 1);
  expect(answer.afterWakeMs).toBe(100);
});
