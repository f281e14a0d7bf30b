import type { EventPage } from '@hoodcloud/contracts/http/events';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import { insertRollout } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ApiFixture } from '../testing/http/api-fixture.ts';
import { moveCursor } from './event-cursor.ts';
import { PRUNED_EVENTS } from './pruned-events.ts';

const PRUNED = 500;
const GONE = { status: 410, body: { code: 'events_pruned', details: { go_on_after: PRUNED } } };

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await moveCursor(api.database.db, PRUNED_EVENTS, PRUNED);
});
afterAll(() => api.dispose());

it('a reader whose position was pruned gets an error that says where to resume', async () => {
  const refused = await api.call<Problem>('GET', '/events?after=499');
  expect(refused).toMatchObject(GONE);
  expect(refused.body.detail).toContain('between number 499 and 500 are no longer kept. Resume with after=500');
  expect(await api.call<EventPage>('GET', '/events?after=500')).toMatchObject({ status: 200 });
});

it('a stream is refused the same way, before it begins', async () => {
  const headers = { authorization: `Bearer ${api.key}`, accept: 'text/event-stream', 'last-event-id': '499' };
  const response = await api.app.inject({ url: '/api/v1/events', headers });
  expect({ status: response.statusCode, body: response.json() }).toMatchObject(GONE);
});

it('reading from 0 returns all retained events', async () => {
  expect((await api.call<EventPage>('GET', '/events')).status).toBe(200);
});

it('readers of an unfinished rollout continue, and readers of a finished one get the error', async () => {
  const { db } = api.database;
  const open = await insertRollout(db, { status: 'paused' });
  const ended = await insertRollout(db, { status: 'completed', ended_at: new Date() });
  expect((await api.call('GET', `/rollouts/${open}/events?after=3`)).status).toBe(200);
  expect(await api.call('GET', `/rollouts/${ended}/events?after=3`)).toMatchObject(GONE);
});
