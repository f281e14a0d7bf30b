import { expect, it } from 'vitest';
import { epochMark, standingIn } from './attestations.ts';
import { isSigned } from './turns.ts';

function epochOf(due: number, seen: number, isComplete: boolean, othersMissed: number | null = null) {
  const all = Array.from({ length: due }, (_, index) => `${index}`);
  return { due: all, unseen: new Set(all.slice(seen)), isComplete, othersMissed };
}

it('a lasting loss of over a tenth of the keys is a miss, unless the chain has lost as many', () => {
  for (let offline = 0; offline <= 30; offline++) {
    for (let lost = 0; offline + lost < 95; lost++) {
      const markBeside = (chainLost: number) => {
        const epoch = epochOf(95, 95 - offline - lost, true, 0.02 + chainLost / 95);
        return epochMark(epoch, [{ own: offline / 95, others: 0.02 }], epoch);
      };
      expect(markBeside(0)).toMatch(lost >= 10 ? /M/ : /[SF]/);
      expect(markBeside(lost)).toMatch(/[SF]/);
    }
  }
});

it('never calls an open epoch missed, and never takes back that one was signed', () => {
  for (let due = 1; due <= 20; due++) {
    for (let seen = 0; seen <= due; seen++) {
      const isSignedInTheEnd = isSigned(epochMark(epochOf(due, seen, true), []) ?? '');
      expect(isSignedInTheEnd).toBe(seen >= due - seen);
      expect(epochMark(epochOf(due, seen, false), [])).toBe(isSignedInTheEnd ? 'S' : null);
    }
  }
});

it('counts a slashing until the stake can be withdrawn', () => {
  const active = { index: '1', status: 'active_ongoing', activationEpoch: 0, exitEpoch: 2 ** 64 };
  const beside = (status: string) => standingIn(9, [active, { index: '2', status, activationEpoch: 0, exitEpoch: 5 }]);
  expect(['exited_slashed', 'withdrawal_done'].map(beside)).toEqual(['slashed', 'active']);
});
