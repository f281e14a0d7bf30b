import { insertGroup } from '@hoodcloud/testkit/group-rows';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { moveCursor } from '../events/event-cursor.ts';
import { daysAgo, RetentionFixture } from '../testing/retention/retention-fixture.ts';

let fixture: RetentionFixture;
beforeEach(async () => {
  fixture = await RetentionFixture.create();
});
afterEach(() => fixture.dispose());

/** The command, health check and log of an old attempt. */
async function details(attempt: Awaited<ReturnType<RetentionFixture['attempt']>>): Promise<void> {
  await fixture.command(attempt, 300);
  await fixture.validation(attempt, 300);
}

async function left() {
  const logs = await fixture.db.selectFrom('rollout_nodes').select('log_tail').execute();
  return {
    commands: (await fixture.ids('agent_commands')).length,
    validations: (await fixture.ids('health_validations')).length,
    logs: logs.filter(({ log_tail }) => (log_tail as string[]).length > 0).length,
  };
}

const ALL = { commands: 1, validations: 1, logs: 1 };

it('prunes the details of an old rollout, and keeps the rollout and its nodes', async () => {
  await details(await fixture.attempt(99));
  await fixture.prune();
  expect(await left()).toEqual(ALL);
  await fixture.db
    .updateTable('rollouts')
    .set({ ended_at: daysAgo(101) })
    .execute();
  await fixture.prune();
  expect(await left()).toEqual({ ...ALL, logs: 1, commands: 0, validations: 0 });
  await fixture.db
    .updateTable('rollout_nodes')
    .set({ ended_at: daysAgo(101) })
    .execute();
  await fixture.prune();
  expect(await left()).toEqual({ commands: 0, validations: 0, logs: 0 });
  expect(await fixture.db.selectFrom('rollout_nodes').select('status').execute()).toEqual([{ status: 'succeeded' }]);
});

it.each([
  ['is open', { rollout: { status: 'paused', ended_at: null } }],
  ['has an attempt under way, which a retry alone is', { node: { status: 'in_progress' } }],
  ['has a retry ordered', { node: { status: 'failed', requested_attempt: 2 } }],
] as const)('details stay while their rollout %s', async (_, rows) => {
  await details(await fixture.attempt(300, rows));
  await fixture.prune();
  expect(await left()).toEqual(ALL);
});

it('details stay while the group of their rollout is open', async () => {
  const groupId = await insertGroup(fixture.db, { chain_profile_id: 'alpha', status: 'running' });
  await details(await fixture.attempt(300, { rollout: { group_id: groupId } }));
  await fixture.prune();
  expect(await left()).toEqual(ALL);
});

it('keeps an unfinished command and a running health check', async () => {
  const attempt = await fixture.attempt(300);
  for (const status of ['pending', 'delivered', 'acknowledged'] as const) {
    await fixture.command(attempt, 300, { status, outcome: null, result: null, ended_at: null });
  }
  await fixture.validation(attempt, 300, { status: 'open', ended_at: null });
  await fixture.prune();
  expect(await left()).toMatchObject({ commands: 3, validations: 1 });
});

it('keeps the command of a completed upgrade for rollback, without its step log', async () => {
  const attempt = await fixture.attempt(300);
  await fixture.command(attempt, 300, { operation: 'UPGRADE', status: 'failed', outcome: 'rolled_back' });
  const rollbackPath = await fixture.command(attempt, 300, { operation: 'UPGRADE' });
  await fixture.prune();
  const rows = await fixture.db.selectFrom('agent_commands').select(['id', 'outcome', 'payload', 'result']).execute();
  expect(rows).toEqual([{ id: rollbackPath, outcome: 'completed', payload: Buffer.of(1), result: null }]);
});

it('keeps the latest staging command only for a host that is still staged', async () => {
  for (const [stage_state, kept] of [
    ['armed', 1],
    ['unstaged', 0],
  ] as const) {
    const attempt = await fixture.attempt(300, { node: { stage_state } });
    const id = await fixture.command(attempt, 300, { operation: 'STAGE' });
    const row = fixture.db.updateTable('rollout_nodes').where('id', '=', attempt.rolloutNodeId);
    await row.set({ stage_command_id: id }).execute();
    await fixture.prune();
    expect((await fixture.ids('agent_commands')).filter((left) => left === id)).toHaveLength(kept);
  }
});

it('keeps details while a subscriber has not received the events of that time', async () => {
  await details(await fixture.attempt(300));
  await fixture.event(310);
  await fixture.event(0);
  await moveCursor(fixture.db, 'traces', 0);
  await fixture.prune({ nats: false, traces: true });
  expect(await left()).toEqual(ALL);
  await moveCursor(fixture.db, 'traces', 1);
  await fixture.prune({ nats: false, traces: true });
  expect(await left()).toEqual({ commands: 0, validations: 0, logs: 0 });
});
