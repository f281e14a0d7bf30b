import { insertGroup } from '@hoodcloud/testkit/group-rows';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertRollout } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { lockRollout, writeDecision } from '../rollouts/store/rollout-row.ts';
import { lockGroup } from './group-row.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

it.each(['group', 'leader'])('a control that holds the %s waits for the evaluation of a component', async (held) => {
  const { db } = database;
  const chain_profile_id = `chain-${held}`;
  const group_id = await insertGroup(db, { chain_profile_id });
  const leader_id = await insertRollout(db, { chain_profile_id, group_id, component_index: 0, status: 'completed' });
  const id = await insertRollout(db, { chain_profile_id, group_id, leader_id, component_index: 1 });
  const control = await db.startTransaction().execute();
  const evaluation = await db.startTransaction().execute();
  await (held === 'group' ? lockGroup(control, group_id) : lockRollout(control, leader_id));
  await lockRollout(evaluation, id);

  const evaluate = async () => {
    // At the second update of a row, Postgres checks its foreign keys again, which locks the rows that they name.
    await writeDecision(evaluation, id, { kind: 'wait' }, new Date());
    await writeDecision(evaluation, id, { kind: 'finish' }, new Date());
  };
  const [seen] = await Promise.all([
    lockRollout(control, id).finally(() => control.commit().execute()),
    evaluate().finally(() => evaluation.commit().execute()),
  ]);

  expect(seen.last_decision).toEqual({ kind: 'finish' });
});
