import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { appendEvent } from '../events/append-event.ts';
import { eventsAfter } from '../events/event-read-model.ts';
import { publishEvents } from '../events/event-relay.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';

const URL = 'https://ann:SECRET@releases.test/node?token=SECRET&ref=v2';
const MASKED = 'https://***@releases.test/node?token=***&ref=v2';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/runtime.yaml', 'runtime: { type: process }\n');
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
  await insertNode(api.database.db);
});
afterAll(() => api.dispose());

it("masks the secrets of an artifact's URL in plans and rollouts, and stores it whole for the hosts", async () => {
  const request = {
    chain_profile_id: 'testchain',
    node_type: 'validator',
    binary_name: 'cometbft',
    source_version: 'v1.0.0',
    target_version: 'v2.0.0',
    target_binary_url: URL,
    target_binary_checksum: checksumOf('b'),
    manifest_content_hash: checksumOf('c'),
    strategy: 'rolling',
  };
  const answers = [
    await api.call('POST', '/rollouts/plan', request),
    await api.call('POST', '/rollouts', request),
    await api.call('GET', '/rollouts'),
  ].map(({ body }) => JSON.stringify(body));
  expect(answers.map((answer) => [answer.includes(MASKED), answer.includes('SECRET')])).toEqual(
    answers.map(() => [true, false]),
  );
  const stored = await api.database.db.selectFrom('rollouts').select('target_binary_url').execute();
  expect(stored).toEqual([{ target_binary_url: URL }]);
});

it('masks them in events, which streams, NATS and notifications read without the API', async () => {
  const { db } = api.database;
  const reason = { code: 'origin_not_allowed', params: { url: URL } } as const;
  await appendEvent(db, {
    kind: 'rollout_paused',
    subjectType: 'rollout',
    subjectId: crypto.randomUUID(),
    actor: 'system:test',
    reason,
    data: { note: URL },
  });
  await publishEvents(db);
  const events = JSON.stringify(await eventsAfter(db, 0, 100));
  expect(events).toContain(MASKED);
  expect(events).not.toContain('SECRET');
});
