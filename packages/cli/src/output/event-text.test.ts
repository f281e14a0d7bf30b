import type { EventView } from '@hoodcloud/contracts/http/events';
import { expect, it } from 'vitest';
import { reasonView } from '../testing/sample-views.ts';
import { renderEvent } from './event-text.ts';

const event: EventView = {
  seq: 1,
  kind: 'node_upgrade_completed',
  subject_type: 'node',
  subject_id: '22222222-2222-4222-8222-222222222222',
  rollout_id: null,
  chain_profile_id: 'testchain',
  node_id: null,
  node_name: 'validator-1',
  reason: reasonView('health_passed'),
  severity: 'info',
  actor: 'system:worker',
  data: { from: 'validating', to: 'succeeded', phase: 'COMPLETED' },
  occurred_at: '2026-01-01T08:14:03.250Z',
};

it('shows the time, subject, event and reason in one line', () => {
  expect(renderEvent(event, 'UTC')).toBe('08:14:03   validator-1  succeeded · Health check passed.');
});

it('marks warnings', () => {
  const paused = {
    ...event,
    kind: 'rollout_paused',
    subject_type: 'rollout',
    node_name: null,
    severity: 'warning',
  } as const;
  expect(renderEvent({ ...paused, reason: null, data: {} }, 'UTC')).toBe('08:14:03 ! rollout      rollout paused');
});

it.each([
  ['failed', 'health_failed'],
  ['rolled_back', 'upgrade_rolled_back'],
] as const)('has one wording for an undone upgrade: %s', (to, code) => {
  const undone = { ...event, reason: reasonView(code), data: { to, phase: 'ROLLED_BACK' } };
  expect(renderEvent(undone, 'UTC')).toContain('failed, rolled back · ');
});

it('does not call a node that answers nothing "syncing"', () => {
  const reason = reasonView('health_observed', { application_health: 'unknown', sync_status: 'unknown' });
  const line = renderEvent({ ...event, kind: 'node_state_changed', reason, data: { to: 'syncing' } }, 'UTC');
  expect(line).toContain('health not confirmed · The node does not report its health');
});

it.each(['health_passed', 'passed_no_worse', 'passed_syncing'] as const)(
  'does not contradict a passed check: %s',
  (code) => {
    const left = { ...event, kind: 'node_state_changed', reason: reasonView(code), data: { to: 'syncing' } } as const;
    expect(renderEvent(left, 'UTC')).toContain('maintenance ended · ');
  },
);

it('does not call a node healthy in the line that says why its upgrade was undone', () => {
  const undone = { reason: reasonView('health_regressed'), data: { from: 'maintenance', to: 'healthy' } };
  expect(renderEvent({ ...event, kind: 'node_state_changed', ...undone }, 'UTC')).toContain('maintenance ended · ');
});
