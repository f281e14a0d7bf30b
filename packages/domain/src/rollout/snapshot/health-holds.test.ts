import { describe, expect, test } from 'vitest';
import { isCrashLooping } from '../../health/crash-loop.ts';
import { driftOf } from '../../health/version-drift.ts';
import { reason } from '../../reasons/reasons.ts';
import { aControl, aRow, aSnapshot, ended, inFlight } from '../../testing/snapshot-builder.ts';
import { answerToStall } from '../decide/check-controls.ts';
import { controlFacts, controlVerdict } from '../decide/control-verdict.ts';
import { decideNext } from '../decide/decide-next.ts';

const NOW = 10_000_000;
const validating = inFlight('a', { status: 'validating' });
const next = aRow('b', { batchIndex: 1 });
const stalledChecks = [{ nodeId: 'a', why: 'No block.' }];
const paused = (statusReason) => ({ status: 'paused', statusReason, statusChangedAt: NOW - 100 });

describe('a stalled health check', () => {
  test('pauses the rollout although its node is in flight', () => {
    const decision = decideNext(aSnapshot({ nodes: [validating, next], stalledChecks }), NOW);
    expect(decision).toMatchObject({ kind: 'pause', reason: { code: 'health_check_stalled' } });
  });

  test('does not while other nodes are in flight or wait for the fork', () => {
    const waitsForHeight = { strategy: 'all_at_once', startAtHeight: 500 };
    expect(decideNext(aSnapshot({ nodes: [validating, inFlight('b')], stalledChecks }), NOW).kind).toBe('wait');
    const snapshot = aSnapshot({ rollout: waitsForHeight, nodes: [validating, aRow('b')], stalledChecks });
    expect(decideNext(snapshot, NOW)).toMatchObject({ kind: 'wait', status: 'running' });
  });

  test('lifts its pause when it passes', () => {
    const snapshot = aSnapshot({ rollout: paused('health_check_stalled'), nodes: [ended('a', 'succeeded'), next] });
    expect(decideNext(snapshot, NOW)).toMatchObject({ kind: 'run', status: 'running' });
  });

  test('refuses a resume and allows a rollback', () => {
    const snapshot = aSnapshot({ rollout: paused('health_check_stalled'), nodes: [validating], stalledChecks });
    const facts = controlFacts(snapshot, { rollout: null, node: null });
    expect(controlVerdict('resume', facts)).toMatchObject({ legal: false, code: 'health_check_stalled' });
    expect(controlVerdict('rollback', facts)).toEqual({ legal: true });
  });

  test.each([
    ['force', 1, 'healthy passed_by_operator'],
    ['force', -1, 'stalled waiting_for_block'],
    ['rollback', 1, 'failed waiting_for_block'],
    ['rollback', -1, 'failed health_check_abandoned'],
    ['cancel', 1, 'failed health_check_abandoned'],
    ['pause', 1, 'stalled waiting_for_block'],
  ])('answers a %s given %i ms after it stalled with: %s', (kind, offset, expected) => {
    const stalled = { kind: 'stalled', reasons: [reason('waiting_for_block', { height: 1 })] };
    const facts = { stalledAt: NOW, direction: 'upgrade', rolloutStatus: 'paused' };
    const verdict = answerToStall(stalled, facts, [aControl(kind, NOW + offset)]);
    expect(`${verdict.kind} ${(verdict.reason ?? verdict.reasons[0]).code}`).toBe(expected);
  });
});

describe('a node that is catching up', () => {
  const decide = (deadline, more = {}) =>
    decideNext(
      aSnapshot({
        nodes: [ended('a', 'succeeded'), next],
        catchingUp: [{ nodeId: 'a', batchIndex: 0, deadline }],
        ...more,
      }),
      NOW,
    );

  test('holds the next batch until its deadline, then pauses the rollout', () => {
    expect(decide(NOW + 5)).toMatchObject({ kind: 'wait', until: NOW + 5, reasons: [{ code: 'catching_up' }] });
    expect(decide(NOW)).toMatchObject({ kind: 'pause', reason: { code: 'catch_up_timed_out' } });
  });

  test('is waited for again after a resume, and not at all after an override', () => {
    const resumed = { rollout: paused('catch_up_timed_out'), controls: [aControl('resume', NOW - 1)] };
    expect(decide(NOW - 200, resumed)).toMatchObject({ kind: 'wait', status: 'running' });
    const overrides = [{ rule: 'catching-up', actor: 'ann', reason: 'x', createdAt: 0, expiresAt: NOW + 1 }];
    expect(decide(NOW - 200, { overrides }).kind).toBe('run');
  });
});

test.each([
  [[5, 10], false],
  [[5, 10, 15], true],
  [[70, 75, 80], false],
  [[200, 500, 800], true],
  [[700, 1_000, 1_300], false],
  [[5, 4_000, 8_000], false],
])('restarts %j seconds ago are a crash loop: %s', (ago, expected) => {
  expect(
    isCrashLooping(
      ago.map((seconds) => NOW - seconds * 1000),
      NOW,
    ),
  ).toBe(expected);
});

test.each([
  ['b', 'b', 'b', null],
  ['b', 'a', 'a', 'other_version'],
  ['b', null, 'a', 'other_version'],
  ['b', 'b', 'a', 'file_differs'],
  [null, 'b', 'a', 'file_differs'],
  [null, 'a', 'a', null],
  ['b', null, 'b', null],
])('rolled out %s, running %s, installed %s: drift is %s', (rolledOut, running, installed, expected) => {
  expect(driftOf({ rolledOut, running, installed })).toBe(expected);
});
