import { randomUUID } from 'node:crypto';
import { rolloutStatusText } from '@hoodcloud/contracts/http/view-text';
import { insertGroup } from '@hoodcloud/testkit/group-rows';
import { createMigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertRollout } from '@hoodcloud/testkit/rows';
import { afterAll, expect, it } from 'vitest';
import { ChainFiles } from '../manifests/chain-files.ts';
import { updateGroupProgress } from './group-progress.ts';
import { findGroupStatus, groupById, listGroups } from './group-read-model.ts';

const database = await createMigratedDatabase();
afterAll(() => database.dispose());

it.each([
  ['has succeeded', 'completed', {}],
  ['has a failed node', 'completed with problems', { failed_nodes: 1 }],
  ['was skipped', 'completed with problems', null],
])('a group whose second component %s is shown as %s in every view', async (_, text, second) => {
  const { db } = database;
  const chain = { chain_profile_id: randomUUID() };
  const group_id = await insertGroup(db, { ...chain, status: 'running' });
  const done = { ...chain, group_id, status: 'completed' };
  await insertRollout(db, { ...done, component_index: 0 });
  const id = await insertRollout(db, { ...done, component_index: 1 });
  await updateGroupProgress(db, { chains: new ChainFiles(() => '/nonexistent') }, group_id, []);
  const change = second ? db.updateTable('rollouts').set({ ...done, ...second }) : db.deleteFrom('rollouts');
  await change.where('id', '=', id).execute();
  const { items } = await listGroups(db, { ...chain, limit: 1 });
  const views = [...items, await groupById(db, group_id), await findGroupStatus(db, group_id)];
  expect(views.map(rolloutStatusText)).toEqual([text, text, text]);
});
