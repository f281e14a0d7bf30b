import { describe, expect, test } from 'vitest';
import { aControl, aRow, ended, inFlight } from '../../testing/snapshot-builder.ts';
import { type AttemptStartFacts, evaluateAttemptStart } from './attempt-start.ts';

const judged = (over: Partial<AttemptStartFacts>) => {
  const answer = evaluateAttemptStart({
    rollout: { status: 'running', direction: 'upgrade' },
    controls: [],
    row: aRow('a'),
    attempt: 1,
    now: 40_000,
    ...over,
  });
  return answer.kind === 'refused' ? `refused ${answer.reason.code}` : answer.kind;
};

const wantedRetry = { row: ended('a', 'failed', { requestedAttempt: 2 }), attempt: 2 };

test('a child workflow starts the requested attempt', () => {
  expect(judged({})).toBe('start');
  expect(judged(wantedRetry)).toBe('start');
  expect(judged({ row: aRow('a', { offeredAt: 10_001 }) })).toBe('start');
});

test('a child workflow that is started twice continues and changes nothing', () => {
  expect(judged({ row: inFlight('a') })).toBe('under_way');
});

test.each([
  ['of an attempt that has ended', { row: ended('a', 'succeeded') }],
  ['of an attempt that is not the next', { row: ended('a', 'failed', { requestedAttempt: 3 }), attempt: 2 }],
  ['of a node that is in another attempt', { row: inFlight('a', { attemptCount: 2, requestedAttempt: 2 }) }],
  ['of a retry from before the rollback', { ...wantedRetry, rollout: { status: 'running', direction: 'rollback' } }],
  ['whose offer has lapsed, so that its place may be taken', { row: aRow('a', { offeredAt: 10_000 }) }],
  ['of a node that was skipped meanwhile', { row: aRow('a', { status: 'skipped' }) }],
] as [string, Partial<AttemptStartFacts>][])('a child %s is superseded', (_what, over) => {
  expect(judged(over)).toBe('refused superseded');
});

describe('controls requested since the offer also apply', () => {
  test('nothing starts after a cancel, no retry either', () => {
    expect(judged({ controls: [aControl('cancel', 1)] })).toBe('refused canceling');
    expect(judged({ controls: [aControl('cancel', 1)], ...wantedRetry })).toBe('refused canceling');
    expect(judged({ rollout: { status: 'canceled', direction: 'upgrade' } })).toBe('refused canceling');
  });

  test('a pause blocks first attempts and rollbacks, but not retries', () => {
    const controls = [aControl('pause', 1)];
    expect(judged({ controls })).toBe('refused pausing');
    expect(judged({ controls, ...wantedRetry })).toBe('start');
    const back = { row: ended('a', 'succeeded', { requestedAttempt: 2, attemptDirection: 'rollback' }), attempt: 2 };
    expect(judged({ controls, ...back, rollout: { status: 'running', direction: 'rollback' } })).toBe(
      'refused pausing',
    );
  });

  test('a pause sent manually to a finished rollout does not block a retried rollback', () => {
    const back = { row: ended('a', 'failed', { requestedAttempt: 3, attemptDirection: 'rollback' }), attempt: 3 };
    const over = { status: 'failed', direction: 'rollback' } as const;
    expect(judged({ controls: [aControl('pause', 1)], ...back, rollout: over })).toBe('start');
  });

  test('once a rollback is requested, upgrades no longer start and rollbacks do', () => {
    const controls = [aControl('rollback', 1)];
    expect(judged({ controls })).toBe('refused rollback_draining');
    const back = { row: ended('a', 'succeeded', { requestedAttempt: 2, attemptDirection: 'rollback' }), attempt: 2 };
    expect(judged({ controls, ...back, rollout: { status: 'running', direction: 'rollback' } })).toBe('start');
  });
});
