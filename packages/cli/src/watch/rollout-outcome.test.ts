import { rolloutConditions } from '@hoodcloud/domain/rollout/decide/rollout-conditions';
import { expect, it } from 'vitest';
import { groupExitCode } from '../groups/watch-group.ts';
import { renderRollout } from '../rollouts/rollout-text.ts';
import { ROLLOUT_ID, reasonView, rolloutNodeView, rolloutView } from '../testing/sample-views.ts';
import { afterCheckText, costText, outcomeOf } from './rollout-outcome.ts';

it('keeps watching while a paused rollout has upgrades in progress', () => {
  expect(outcomeOf(rolloutView({ status: 'paused', in_flight_nodes: 1 }))).toBeNull();
});

it('says why a rollout paused itself and which command is next', () => {
  const paused = rolloutView({
    status: 'paused',
    status_reason: reasonView('canary_failed', { node: 'validator-3' }),
    legal_controls: ['cancel', 'resume'],
  });
  expect(outcomeOf(paused)).toEqual({
    exitCode: 3,
    sentence: 'Paused. A canary failed: validator-3.',
    next: `hoodctl rollout nodes ${ROLLOUT_ID}   (see why, then cancel or resume)`,
  });
  expect(outcomeOf({ ...paused, legal_controls: ['rollback'] })?.next).toContain('then rollback, cancel or resume');
});

it('a completed rollout says how long its nodes stay watched', () => {
  const nodes = [rolloutNodeView({ watched_until: '2026-01-01T00:10:00Z' })];
  expect(afterCheckText(nodes, new Date('2026-01-01T00:00:02Z'))).toContain('watched for 10 min more');
  const later = new Date('2026-01-01T00:11:00Z');
  expect(afterCheckText(nodes, later)).toBe('');
});

it('a completed rollout repeats a warning of its nodes', () => {
  const warned = (node_name, warning) =>
    rolloutNodeView({ node_name, status: 'succeeded', why: [reasonView('health_passed', warning && { warning })] });
  const nodes = [warned('a'), warned('b', 'its first start failed'), warned('c', 'it was restarted once')];
  expect(afterCheckText(nodes, new Date())).toBe(' Warning for b: its first start failed. See also c.');
  expect(afterCheckText(nodes.slice(0, 2), new Date())).toBe(' Warning for b: its first start failed.');
});

it('a completed rollout whose rollback has yet to begin has no outcome', () => {
  const why = [{ code: 'rollback_by_operator', severity: 'warning', params: {}, sentence: '' } as const];
  expect(outcomeOf(rolloutView({ status: 'completed', why }))).toBeNull();
});

it('totals what the attempts cost, unless a node may still be down', () => {
  const missed = { count: 2, unit: 'block', at_least: false } as const;
  const undone = rolloutNodeView({ status: 'rolled_back', downtime_ms: 4200, missed });
  const done = rolloutNodeView({ status: 'succeeded', downtime_ms: 700, missed });
  expect(costText([done, undone])).toBe(
    'Longest time from stop to process start: 4.2 s. Missed while the validators themselves were being changed: 4 blocks.',
  );
  expect(costText([{ ...undone, status: 'failed', upgrade_phase: 'ROLLED_BACK' }])).toContain('restored release');
  expect(costText([done, { ...undone, missed: null }])).toContain('at least 2');
  const uncounted = { ...done, missed: { ...missed, count: 0, at_least: true } };
  expect(costText([uncounted])).toMatch(/ Missed blocks are not counted yet; see hoodctl rollout nodes\.$/);
  expect(costText([done, rolloutNodeView({ status: 'failed', upgrade_phase: 'FAILED_ROLLBACK' })])).toBe('');
  expect(costText([done, { ...done, downtime_ms: null }])).toBe('');
  expect(costText([done, { ...done, downtime_ms: null, left_stopped: true }])).toContain('0.7 s');
});

it('a rollback that may have left a node on the new version is no success', () => {
  const status_reason = reasonView('rollback_incomplete', { count: 1 });
  expect(outcomeOf(rolloutView({ status: 'failed', status_reason }), 'rollback')?.exitCode).toBe(1);
});

it.each(['health_check_stalled', 'upgrade_regressed', 'catch_up_timed_out', 'failure_threshold_exceeded'])(
  'does not advise the rollback of a fork that has paused with %s',
  (code) => {
    const why = reasonView(code, { node: 'rpc' });
    const patch = rolloutView({ status: 'paused', status_reason: why, why: [why], legal_controls: ['rollback'] });
    const advice = (rollout) => [outcomeOf(rollout).next, /What to do.*/.exec(renderRollout(rollout, new Date()))[0]];
    for (const text of advice(patch)) expect(text).toMatch(/roll ?(it )?back/i);
    for (const text of advice({ ...patch, activation: 'plan' })) expect(text).not.toMatch(/roll ?(it )?back/i);
  },
);

it.each(['rollback', 'cancel'])('advises a retry of the failed nodes of a paused rollout that allows %s', (control) => {
  const why = reasonView('failure_threshold_exceeded', { failed: 1 });
  const paused = { status: 'paused', status_reason: why, why: [why], failed_nodes: 1, legal_controls: [control] };
  expect(outcomeOf(rolloutView(paused)).next).toContain('retry NODE');
  expect(/What to do.*/.exec(renderRollout(rolloutView(paused), new Date()))[0]).toContain('hoodctl rollout retry');
});

it('asks only for a resume once the failures of a pause have been retried', () => {
  const status_reason = reasonView('failure_threshold_exceeded', { failed: 1 });
  expect(outcomeOf(rolloutView({ status: 'paused', status_reason, why: [reasonView('failures_retried')] }))).toEqual({
    exitCode: 3,
    sentence: expect.stringContaining('retried since'),
    next: `hoodctl rollout nodes ${ROLLOUT_ID}   (see how the retries have ended, then resume)`,
  });
});

it.each([
  [false, 0],
  [true, 1],
])('a rollback that keeps a node down that nobody has stopped: %s', (lacksNode, exitCode) => {
  const [status, statusReason] = ['rolled_back', reasonView('rollback_completed', { count: 1 })];
  const facts = { status, statusReason, failedNodes: 0, waitingFor: [], isBusy: false, regression: null, lacksNode };
  const conditions = Object.entries(rolloutConditions(facts)).map(([type, condition]) => ({ type, ...condition }));
  const rollout = rolloutView({ status, status_reason: statusReason, conditions });
  expect(outcomeOf(rollout, 'rollback')?.exitCode).toBe(exitCode);
  expect(groupExitCode({ status, components: [rollout] }, 'rollback')).toBe(exitCode);
});
