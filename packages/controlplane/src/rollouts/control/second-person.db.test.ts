import type { Problem } from '@hoodcloud/contracts/http/problem';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { confirmApiKey, createApiKey } from '../../auth/api-keys.ts';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';
import { storeSignalledControls } from '../store/signalled-controls.ts';

let api: ApiFixture;
const keys: Record<string, string> = {};
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', `${TEST_PROFILE}two_person_approval: true\n`);
  for (const [name, createdBy] of [
    ['alice', 'system:command-line'],
    ['alices-other', 'key:alice'],
    ['alices-third', 'key:alices-other'],
    ['bob', 'system:command-line'],
    ['left', 'user:admin'],
    ['right', 'user:admin'],
    ['rights-other', 'key:right'],
    ['handed-over', 'key:alice'],
    ['old-left', 'key:bob'],
    ['old-right', 'key:bob'],
  ] as const) {
    keys[name] = (await createApiKey(api.database.db, { name, createdBy, scopes: ['operate'] })).key;
  }
});
afterAll(() => api.dispose());

/** A breaking rollout that alice created and whose canary has ended. */
async function waiting(columns: { two_person_approval: boolean; created_by?: string }): Promise<string> {
  const { db } = api.database;
  await db.deleteFrom('active_chains').execute();
  await db.updateTable('rollouts').set({ status: 'canceled' }).execute();
  const id = await insertRollout(db, {
    status: 'running',
    strategy: 'canary',
    migration_type: 'breaking',
    targets_resolved_at: new Date(),
    created_by: 'key:alice',
    ...columns,
  });
  const ended = { attempt_count: 1, started_at: new Date(1000), ended_at: new Date(2000) };
  await insertRolloutNode(db, id, await insertNode(db), { status: 'succeeded', ...ended });
  return id;
}

const approve = (id: string, who: string) =>
  api.call<Problem>('POST', `/rollouts/${id}/approve`, {}, { authorization: `Bearer ${keys[who]}` });

it.each(['alice', 'alices-other', 'alices-third'])(
  'neither the creator of a breaking rollout nor one of her keys can approve it: %s',
  async (who) => {
    const answer = await approve(await waiting({ two_person_approval: true }), who);
    expect(answer).toMatchObject({ status: 409, body: { details: { reason: 'second_person_needed' } } });
    expect(answer.body.detail).toContain('key:alice created the rollout');
  },
);

const statusOf = async (creator: string, approver: string) =>
  (await approve(await waiting({ two_person_approval: true, created_by: creator }), approver)).status;

it.each([
  ['key:left', 'right'],
  ['key:left', 'rights-other'],
  ['policy:nightly (key:left)', 'right'],
])('keys that one admin created are one person: %s and %s', async (creator, approver) => {
  expect(await statusOf(creator, approver)).toBe(409);
});

it('a key counts as a person of its own once that is confirmed on the server', async () => {
  expect(await statusOf('key:alice', 'handed-over')).toBe(409);
  expect(await confirmApiKey(api.database.db, 'handed-over', 'system:command-line')).toBe(true);
  expect(await statusOf('key:alice', 'handed-over')).toBe(200);
  expect(await statusOf('key:alices-other', 'handed-over')).toBe(200);
  expect(await confirmApiKey(api.database.db, 'nobody', 'system:command-line')).toBe(false);
});

it('keys from an earlier release still count as two, but not beside their creator', async () => {
  await api.database.pool.query("update api_keys set holder = 'assumed' where name like 'old-%'");
  expect(await statusOf('key:old-left', 'old-right')).toBe(200);
  expect(await statusOf('key:bob', 'old-right')).toBe(409);
});

it('a second person can approve', async () => {
  expect((await approve(await waiting({ two_person_approval: true }), 'bob')).status).toBe(200);
});

it('one person is enough where the chain does not require two', async () => {
  expect((await approve(await waiting({ two_person_approval: false }), 'alice')).status).toBe(200);
});

it('a signal sent directly to the workflow does not count as a second person', async () => {
  const id = await waiting({ two_person_approval: true });
  const { db } = api.database;
  const rollout = await db.selectFrom('rollouts').selectAll().where('id', '=', id).executeTakeFirstOrThrow();
  await storeSignalledControls(db, rollout, [{ id: '22222222-2222-4222-8222-222222222222', kind: 'approve_canary' }]);
  const controls = await db.selectFrom('rollout_controls').selectAll().where('rollout_id', '=', id).execute();
  expect(controls).toEqual([]);
});
