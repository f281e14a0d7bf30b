import { randomUUID } from 'node:crypto';
import { insertGroup, insertGroupComponents } from '@hoodcloud/testkit/group-rows';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { preCheckNode } from '../../testing/rollouts/single-steps.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

const none = async () => null;
const sources = {
  chains: { runtime: none, maxBlockIntervalMs: none, heightMetric: none, stableMs: none, trustRules: none },
  renderConfigs: async () => new Map(),
};

it.each([
  [{ status: 'skipped', status_reason: 'agent_offline' }, 'earlier_component_skipped'],
  [{ status: 'skipped', status_reason: 'skipped_by_operator' }, 'earlier_component_skipped'],
  [null, 'earlier_component_skipped'],
  [{ status: 'failed' }, 'earlier_component_failed'],
  [{ status: 'skipped', status_reason: 'already_at_target' }, 'batch_started'],
  [{ status: 'skipped', status_reason: 'binary_missing' }, 'batch_started'],
  [{ status: 'succeeded' }, 'batch_started'],
] as const)("a node with %j in a group's first component gets %s in the second", async (before, expected) => {
  const { db } = database;
  const chain_profile_id = randomUUID();
  const nodeId = await insertNode(db, { chain_profile_id, runningChecksum: null });
  await insertGroupComponents(db, nodeId);
  const common = {
    chain_profile_id,
    group_id: await insertGroup(db, { chain_profile_id, status: 'running' }),
    targets_resolved_at: new Date(),
  };
  const first = await insertRollout(db, {
    ...common,
    component_index: 0,
    binary_name: 'execution',
    status: 'completed',
  });
  if (before) await insertRolloutNode(db, first, nodeId, before);
  const rolloutId = await insertRollout(db, {
    ...common,
    component_index: 1,
    binary_name: 'companion',
    status: 'running',
  });
  const id = await insertRolloutNode(db, rolloutId, nodeId, { offered_at: new Date() });
  await preCheckNode(db, sources, { rolloutId, nodeId, attempt: 1 });
  const row = await db.selectFrom('rollout_nodes').select('status_reason').where('id', '=', id).executeTakeFirst();
  expect(row?.status_reason).toBe(expected);
});
