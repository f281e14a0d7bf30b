import { expect, test } from 'vitest';
import { type Behaviour, check, type Scenario } from '../testing/node-behaviour.ts';
import { isStalledBehindReference } from './height-progress.ts';

/** The chain is at 1000 when the new release starts. */
function outcome(reading: Behaviour['reading'] = {}, scenario: Partial<Scenario> = {}): string {
  const { verdict } = check({ after: { stallsAt: 0, reading }, others: 'none', ...scenario });
  const reasons = verdict.kind === 'healthy' ? [verdict.reason] : verdict.reasons;
  return [verdict.kind, ...reasons.map(({ code }) => code)].join(' ');
}

const referenceError = 'answered 429';

test.each([
  ['is ahead', { referenceHeight: 1_002 }, 'failed sync_stalled'],
  ['was ahead before it failed', { referenceHeight: 1_002, referenceError }, 'failed sync_stalled probe_failed'],
  ['stays at the same height', { referenceHeight: 1_000 }, 'healthy passed_on_halted_chain'],
  ['failed at the same height', { referenceHeight: 1_000, referenceError }, 'stalled waiting_for_block probe_failed'],
  ['is itself stuck further back', { referenceHeight: 900 }, 'stalled waiting_for_block'],
])('a lone node that makes no block, whose reference %s', (_, reading, expected) => {
  expect(outcome(reading)).toBe(expected);
});

test('a lone node that was synced, makes no block and says that it is syncing has stalled', () => {
  const syncing = { syncStatus: 'syncing' } as const;
  expect(outcome(syncing)).toBe('failed sync_stalled');
  expect(outcome(syncing, { before: { reading: syncing } })).toBe('stalled waiting_for_block');
  expect(outcome(syncing, { policy: { kind: 'fork' } })).toMatch(/^stalled/);
  expect(outcome({ ...syncing, referenceHeight: 1_000 })).toBe('healthy passed_on_halted_chain');
});

test('outside a rollout, a node has stalled once it stays more than a block behind its reference', () => {
  const stalled = (behind: number, now: number) => isStalledBehindReference({ height: 5, grewAt: 0 }, behind, now, 30);
  expect([stalled(2, 31), stalled(2, 30), stalled(1, 31)]).toEqual([true, false, false]);
});
