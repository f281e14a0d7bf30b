import { insertGroup } from '@hoodcloud/testkit/group-rows';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ChainFiles } from '../manifests/chain-files.ts';
import { updateGroupProgress } from './group-progress.ts';

const EVALUATION_MS = 100;

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

it('a group of separate rollouts does not call itself rolled back while an undo has failed', async () => {
  const { db, pool } = database;
  const chain = { chain_profile_id: 'undone' };
  const group_id = await insertGroup(db, { ...chain, status: 'running', failure_policy: 'rollback_all' });
  const first = await insertRollout(db, { ...chain, group_id, component_index: 0, status: 'failed', failed_nodes: 1 });
  await insertRolloutNode(db, first, await insertNode(db, chain), {
    status: 'failed',
    upgrade_phase: 'FAILED_ROLLBACK',
  });
  const evaluate = () => updateGroupProgress(db, { chains: new ChainFiles(() => '/nonexistent') }, group_id, []);
  await evaluate(); // turns the group around
  await evaluate();
  const { rows } = await pool.query('select status, status_reason from rollout_groups where id = $1', [group_id]);
  expect(rows).toEqual([{ status: 'failed', status_reason: 'hosts_not_rolled_back' }]);
});

it('a group at its health gate sleeps for the time that is left after a slow evaluation', async () => {
  const { db, pool } = database;
  const group_id = await insertGroup(db, { chain_profile_id: 'testchain', status: 'running' });
  const first = await insertRollout(db, { group_id, component_index: 0, status: 'completed', succeeded_nodes: 1 });
  await insertRolloutNode(db, first, await insertNode(db), { status: 'succeeded' });
  await pool.query(`
    create function slow() returns trigger language plpgsql
      as 'begin perform pg_sleep(${EVALUATION_MS / 1000}); return null; end';
    create trigger slow after update on rollout_groups execute function slow()`);

  const answer = await updateGroupProgress(db, { chains: new ChainFiles(() => '/nonexistent') }, group_id, []);

  const [{ last_decision: decision, updated_at: decidedAt }] = (
    await pool.query('select * from rollout_groups where id = $1', [group_id])
  ).rows;
  expect(decision.reasons).toMatchObject([{ code: 'component_gate' }]);
  if (answer.kind !== 'wait') throw new Error(`the group does not wait: ${answer.kind}`);
  expect(answer.forMs).toBeLessThanOrEqual(Date.parse(decision.until) - decidedAt - EVALUATION_MS + 1);
  expect(answer.forMs).toBeGreaterThanOrEqual(Date.parse(decision.until) - Date.now() - 1);
});

it.each([
  ['breaking', 'paused', 'upgrade', null],
  ['compatible', 'running', 'rollback', 'if_possible'],
] as const)(
  'rollback_all after a %s migration leaves the group %s',
  async (migration_type, status, direction, restore) => {
    const { db, pool } = database;
    const chain = { chain_profile_id: migration_type };
    const group_id = await insertGroup(db, { ...chain, status: 'running', failure_policy: 'rollback_all' });
    const upgrade = { ...chain, group_id, migration_type, recovery_plan: 'Sync again.' };
    const first = await insertRollout(db, { ...upgrade, component_index: 0, status: 'completed', succeeded_nodes: 1 });
    await insertRolloutNode(db, first, await insertNode(db, chain), { status: 'succeeded' });
    await insertRollout(db, { ...chain, group_id, component_index: 1, status: 'failed' });
    const evaluate = () => updateGroupProgress(db, { chains: new ChainFiles(() => '/nonexistent') }, group_id, []);
    await evaluate();
    await evaluate();
    const { rows } = await pool.query(
      `select g.status, g.direction, n.rollback_restore as restore, g.status_reason_params->>'hint' as hint
       from rollout_groups g, rollout_nodes n where g.id = $1 and n.rollout_id = $2`,
      [group_id, first],
    );
    const hint = status === 'paused' ? expect.stringMatching(/no checkpoint.*acknowledge-state-risk/) : null;
    expect(rows).toEqual([{ status, direction, restore, hint }]);
  },
);
