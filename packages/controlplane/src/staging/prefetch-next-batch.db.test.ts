import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { ChainFiles } from '../manifests/chain-files.ts';
import { prefetchNextBatches } from './prefetch-next-batch.ts';
import { STAGED_AT_ONCE } from './send-stage-commands.ts';
import { takeStagingResults } from './staging-results.ts';

const sources = { chains: new ChainFiles(() => '/nonexistent'), renderConfigs: async () => new Map() };

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
beforeEach(() => database.pool.query('truncate rollouts, rollout_nodes, agent_commands, active_chains cascade'));
afterAll(() => database.dispose());

const prefetch = () => prefetchNextBatches(database.db, sources, new Date());
const commands = () => database.db.selectFrom('agent_commands').selectAll().execute();

/** A rollout whose first batch is being observed. @returns a function that adds a pending node */
async function observing(
  rollout: Parameters<typeof insertRollout>[1] = {},
  status: 'validating' | 'in_progress' = 'validating',
) {
  const { db } = database;
  const id = await insertRollout(db, { status: 'running', strategy: 'rolling', ...rollout });
  await insertRolloutNode(db, id, await insertNode(db), { status, attempt_count: 1, batch_index: 0 });
  return async (batch_index = 1, node: Parameters<typeof insertNode>[1] = {}) => {
    const nodeId = await insertNode(db, { last_heartbeat_at: new Date(), agent_capabilities: ['prefetch'], ...node });
    await insertRolloutNode(db, id, nodeId, { batch_index });
    return nodeId;
  };
}

it('asks the able, online and unheld nodes of the next batch, once', async () => {
  const add = await observing();
  const nodeId = await add();
  await add(2);
  await add(1, { agent_capabilities: [] });
  await add(1, { last_heartbeat_at: new Date(0) });
  const hold = { kind: 'hold', actor: 'key:test', reason: 'disk', expires_at: new Date(Date.now() + 60_000) } as const;
  await database.db
    .insertInto('node_holds')
    .values({ ...hold, node_id: await add() })
    .execute();
  expect([await prefetch(), await prefetch()]).toEqual([1, 0]);
  const [command] = await commands();
  expect(command).toMatchObject({ node_id: nodeId, operation: 'STAGE' });
  expect(decodeUpgradePayload(command?.payload ?? Buffer.of())).toMatchObject({
    prefetch: true,
    requiredCapabilities: ['prefetch'],
    artifact: { checksum: checksumOf('b') },
  });
});

it.each([
  ['is paused', { status: 'paused' }, 'validating'],
  ['stages its nodes', { stage: true }, 'validating'],
  ['is for a height', { start_at_height: 500 }, 'validating'],
  ['takes late nodes', { late_nodes: 'include' }, 'validating'],
  ['has not got a node through yet', {}, 'in_progress'],
] as const)('sends nothing for a rollout that %s', async (_, rollout, status) => {
  await (await observing(rollout, status))();
  expect(await prefetch()).toBe(0);
});

it('spreads the downloads of a large batch, and a failed one changes no row', async () => {
  const add = await observing();
  await Promise.all(Array.from({ length: STAGED_AT_ONCE + 5 }, () => add()));
  const rows = () => database.db.selectFrom('rollout_nodes').selectAll().orderBy('id').execute();
  const before = await rows();
  expect([await prefetch(), await prefetch()]).toEqual([STAGED_AT_ONCE, 0]);
  await database.pool.query(`update agent_commands set status = 'failed', outcome = 'refused', ended_at = now()
                              where id in (select id from agent_commands limit 3)`);
  expect([await takeStagingResults(database.db), await prefetch()]).toEqual([3, 3]);
  expect(await rows()).toEqual(before);
});
