import { expect, it } from 'vitest';
import { retentionCutoffs } from './retention.ts';

const NOW = new Date('2026-12-01T12:00:00Z');
const KEEP = { heartbeatsHours: 24, sessionsDays: 30, rolloutDetailsDays: 180, eventsDays: 365, auditDays: 1825 };

it('counts every age back from now, in its own unit', () => {
  expect(retentionCutoffs(NOW, KEEP)).toEqual({
    heartbeats: new Date('2026-11-30T12:00:00Z'),
    sessions: new Date('2026-11-01T12:00:00Z'),
    rolloutDetails: new Date('2026-06-04T12:00:00Z'),
    events: new Date('2025-12-01T12:00:00Z'),
    audit: new Date('2021-12-02T12:00:00Z'),
    idempotencyKeys: new Date('2026-11-30T12:00:00Z'),
    unstartedPlans: new Date('2026-11-01T12:00:00Z'),
    deliveredMessages: new Date('2026-11-24T12:00:00Z'),
    deadLetters: new Date('2026-09-02T12:00:00Z'),
  });
});

it('keeps the details of events that a subscriber has not received, however long it was away', () => {
  const unread = new Date('2026-02-01T00:00:00Z');
  expect(retentionCutoffs(NOW, KEEP, unread).rolloutDetails).toEqual(unread);
  const lately = new Date('2026-11-30T00:00:00Z');
  expect(retentionCutoffs(NOW, KEEP, lately).rolloutDetails).toEqual(new Date('2026-06-04T12:00:00Z'));
});
