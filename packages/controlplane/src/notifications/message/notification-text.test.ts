import { expect, it } from 'vitest';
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
