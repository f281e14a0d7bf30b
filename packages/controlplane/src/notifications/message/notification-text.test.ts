import { expect, it } from 'vitest';
import { pausedEvent } from '../../testing/notifications/paused-event.ts';
import { notificationText } from './notification-text.ts';

const event = {
  kind: 'rollout_paused',
  severity: 'warning',
  occurred_at: '2026-01-01T00:00:00.000Z',
  actor: 'key:ci',
  node_name: 'a\r\nBcc: someone',
  reason: { sentence: 'Paused.\n- rollout completed', params: {} },
  data: {},
};

it.each([
  { kind: 'event', event },
  { kind: 'summary', events: [event, event] },
])('a reason or name cannot add a line to a message of kind $kind', (message) => {
  const { subject, body } = notificationText(message);
  expect(subject).not.toMatch(/[\r\n]/);
  expect(body).toContain('Paused.\\n- rollout completed');
  expect(body).not.toMatch(/^(- rollout completed|Bcc)/m);
});

const ofIncident = (kind, data = {}) =>
  pausedEvent({ kind, reason: null, data: { summary: 'val-1 is down.', ...data } });

it('does not call a replaced incident resolved', () => {
  const event = ofIncident('incident_resolved', { why: 'the chain has halted', replaced_by: 'next' });
  const { subject, body } = notificationText({ kind: 'event', id: '1', event });
  expect(subject + body).not.toMatch(/resolved/i);
  expect(body).toContain('Replaced by incident next: the chain has halted');
});

it('says that an incident is over when its opening is sent again afterwards', () => {
  const message = { kind: 'event', id: '1', event: ofIncident('incident_opened'), incidentResolved: true };
  expect(notificationText(message).body).toMatch(/^This incident has been closed since\./);
});

it('says in a summary which incident has ended', () => {
  const { body } = notificationText({ kind: 'summary', id: '1', events: [ofIncident('incident_resolved')] });
  expect(body).toMatch(/incident resolved.*It was: val-1 is down\./);
});
