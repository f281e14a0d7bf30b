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
