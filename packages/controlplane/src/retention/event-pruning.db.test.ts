import { randomUUID } from 'node:crypto';
import { insertGroup } from '@hoodcloud/testkit/group-rows';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { moveCursor, readCursor } from '../events/event-cursor.ts';
import { publishEvents } from '../events/event-relay.ts';
import { PRUNED_EVENTS } from '../events/pruned-events.ts';
import { daysAgo, RetentionFixture } from '../testing/retention/retention-fixture.ts';

let fixture: RetentionFixture;
beforeEach(async () => {
  fixture = await RetentionFixture.create();
});
afterEach(() => fixture.dispose());

it('prunes old system events and keeps audit events much longer', async () => {
  await fixture.event(901, { actor: 'key:anna' });
  const byAnna = await fixture.event(899, { actor: 'key:anna' });
  const old = await fixture.event(201);
  const young = await fixture.event(199);
  await fixture.prune();
  expect(await fixture.numbers()).toEqual([byAnna, young]);
  expect(await readCursor(fixture.db, PRUNED_EVENTS)).toBe(old);
});

it('keeps the latest event, since the next sequence number is derived from it', async () => {
  await fixture.event(300);
  const newest = await fixture.event(300);
  await fixture.prune();
  expect(await fixture.numbers()).toEqual([newest]);
  await fixture.event(0, { published_seq: null });
  await publishEvents(fixture.db);
  expect(await fixture.numbers()).toEqual([newest, newest + 1]);
});

it('keeps an unpublished event, however old', async () => {
  await fixture.event(300, { published_seq: null });
  const newest = await fixture.event(0);
  await fixture.prune();
  expect(await fixture.numbers()).toEqual([newest, null]);
});

it('keeps events that NATS, traces or a configured channel has not received', async () => {
  for (let i = 0; i < 6; i++) await fixture.event(300);
  const channel = { name: 'ops', type: 'slack' as const, filter: JSON.stringify({}) };
  await fixture.db.insertInto('notification_channels').values(channel).execute();
  await moveCursor(fixture.db, 'channel:ops', 1);
  await moveCursor(fixture.db, 'nats', 2);
  await moveCursor(fixture.db, 'traces', 3);
  await fixture.prune({ nats: true, traces: true });
  expect(await fixture.numbers()).toEqual([2, 3, 4, 5, 6]);
  await fixture.db.updateTable('notification_channels').set({ configured: false }).execute();
  await fixture.prune({ nats: true, traces: true });
  expect(await fixture.numbers()).toEqual([3, 4, 5, 6]);
  await fixture.prune({ nats: false, traces: true });
  expect(await fixture.numbers()).toEqual([4, 5, 6]);
  await fixture.prune({ nats: false, traces: false });
  expect(await fixture.numbers()).toEqual([6]);
});

it('prunes nothing before NATS has received the first event', async () => {
  await fixture.event(300);
  await fixture.event(300);
  await fixture.prune({ nats: true, traces: false });
  expect(await fixture.numbers()).toEqual([1, 2]);
});

it('keeps the events of unfinished and recently finished rollouts', async () => {
  const open = await fixture.attempt(0, { rollout: { status: 'paused', ended_at: null } });
  const lately = await fixture.attempt(199);
  const old = await fixture.attempt(201);
  const ofOpen = await fixture.event(300, { rollout_id: open.rolloutId });
  const ofLately = await fixture.event(300, { rollout_id: lately.rolloutId });
  await fixture.event(300, { rollout_id: old.rolloutId });
  const newest = await fixture.event(0);
  await fixture.prune();
  expect(await fixture.numbers()).toEqual([ofOpen, ofLately, newest]);
});

it('keeps the events of an unfinished group, including those of its finished components', async () => {
  const groupId = await insertGroup(fixture.db, { chain_profile_id: 'alpha', status: 'running' });
  const { rolloutId } = await fixture.attempt(300, { rollout: { group_id: groupId } });
  const ofGroup = await fixture.event(300, { subject_type: 'rollout_group', subject_id: groupId });
  const ofComponent = await fixture.event(300, { rollout_id: rolloutId });
  const newest = await fixture.event(0);
  await fixture.prune();
  expect(await fixture.numbers()).toEqual([ofGroup, ofComponent, newest]);
  await fixture.db
    .updateTable('rollout_groups')
    .set({ status: 'completed', ended_at: daysAgo(201) })
    .where('id', '=', groupId)
    .execute();
  await fixture.prune();
  expect(await fixture.numbers()).toEqual([newest]);
});

it('keeps an event while its notification is due or a dead letter', async () => {
  const events = [await fixture.event(300), await fixture.event(300), await fixture.event(300)];
  const channel = { name: 'ops', type: 'slack' as const, filter: JSON.stringify({}), configured: false };
  await fixture.db.insertInto('notification_channels').values(channel).execute();
  for (const [index, status] of (['due', 'dead', 'delivered'] as const).entries()) {
    await fixture.db
      .insertInto('notification_deliveries')
      .values({ id: randomUUID(), channel: 'ops', event_seq: events[index] ?? 0, status, ended_at: daysAgo(1) })
      .execute();
  }
  const newest = await fixture.event(0);
  await fixture.prune();
  expect(await fixture.numbers()).toEqual([events[0], events[1], newest]);
});
