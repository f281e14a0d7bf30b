import { decideNext } from '@hoodcloud/domain/rollout/decide/decide-next';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadRolloutSnapshot } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { removeNode } from './remove-node.ts';

const CHAINS = { maxBlockIntervalMs: async () => null, trustRules: async () => null };

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

it('a running rollout no longer misses a skipped node that is removed', async () => {
  const { db } = database;
  const [upgraded, dead] = [await insertNode(db), await insertNode(db)];
  const rollout = await insertRollout(db, { status: 'running', targets_resolved_at: new Date() });
  await insertRolloutNode(db, rollout, upgraded, { status: 'succeeded', attempt_count: 1, ended_at: new Date(0) });
  await insertRolloutNode(db, rollout, dead, { status: 'skipped', status_reason: 'agent_offline' });
  const outcome = async () =>
    decideNext(await loadRolloutSnapshot(db, rollout, CHAINS, new Date(), 'whole'), Date.now()).reason.params;
  expect(await outcome()).toMatchObject({ skipped: 1, not_upgraded: 1 });

  await db.transaction().execute((tx) => removeNode(tx, dead, { actor: 'key:ann' }));
  expect(await outcome()).toEqual({ succeeded: 1, failed: 0, skipped: 1 });
});
