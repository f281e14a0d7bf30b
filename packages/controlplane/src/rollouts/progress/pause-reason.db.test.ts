import { createMigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { expect, it, onTestFinished } from 'vitest';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { lockRollout } from '../store/rollout-row.ts';
import { updateRolloutProgress } from './rollout-progress.ts';

it('a pause for a stalled check becomes one for failures when that check fails', async () => {
  const database = await createMigratedDatabase();
  onTestFinished(() => database.dispose());
  const { db } = database;
  const id = await insertRollout(db, {
    status: 'paused',
    status_reason: 'health_check_stalled',
    targets_resolved_at: new Date(),
  });
  await insertRolloutNode(db, id, await insertNode(db), { status: 'failed', attempt_count: 1, ended_at: new Date() });
  await updateRolloutProgress(db, { chains: new ChainFiles(() => '/nonexistent') }, id, []);
  expect(await lockRollout(db, id)).toMatchObject({ status: 'paused', status_reason: 'failure_threshold_exceeded' });
});

it('a resume that ends in the same pause does not take effect later', async () => {
  const database = await createMigratedDatabase();
  onTestFinished(() => database.dispose());
  const { db } = database;
  const earlier = new Date(Date.now() - 600_000);
  const id = await insertRollout(db, {
    status: 'paused',
    status_reason: 'chain_halted',
    status_changed_at: earlier,
    targets_resolved_at: earlier,
  });
  await insertRolloutNode(db, id, await insertNode(db, { state: 'healthy', last_heartbeat_at: new Date() }), {});
  await db
    .insertInto('chain_heights')
    .values({ chain_profile_id: 'testchain', best_height: 5, grew_at: earlier })
    .execute();
  await db.insertInto('rollout_controls').values({ rollout_id: id, kind: 'resume', actor: 'key:a' }).execute();
  const chains = Object.assign(new ChainFiles(() => '/nonexistent'), { maxBlockIntervalMs: async () => 60_000 });
  for (const grew_at of [earlier, new Date()]) {
    await db.updateTable('chain_heights').set({ grew_at }).execute();
    await updateRolloutProgress(db, { chains }, id, []);
    expect(await lockRollout(db, id), `${grew_at}`).toMatchObject({ status: 'paused', status_reason: 'chain_halted' });
  }
});
