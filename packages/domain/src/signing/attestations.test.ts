import { expect, it } from 'vitest';
import { epochMark, standingIn } from './attestations.ts';
import { isSigned } from './turns.ts';

it('never calls an open epoch missed, and never takes back that one was signed', () => {
  for (let due = 1; due <= 20; due++) {
    for (let seen = 0; seen <= due; seen++) {
      const isSignedInTheEnd = isSigned(epochMark(due, seen, true) ?? '');
      expect(isSignedInTheEnd).toBe(seen >= due - seen);
      expect(epochMark(due, seen, false)).toBe(isSignedInTheEnd ? 'S' : null);
    }
  }
});

it('counts a slashing until the stake can be withdrawn', () => {
  const active = { index: '1', status: 'active_ongoing', activationEpoch: 0, exitEpoch: 2 ** 64 };
  const beside = (status: string) => standingIn(9, [active, { index: '2', status, activationEpoch: 0, exitEpoch: 5 }]);
  expect(['exited_slashed', 'withdrawal_done'].map(beside)).toEqual(['slashed', 'active']);
});
