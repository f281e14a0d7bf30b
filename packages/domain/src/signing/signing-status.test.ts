import { expect, it } from 'vitest';
import type { Signing } from './signing.ts';
import { judgeSigning, signingSummary } from './signing-status.ts';

/** The summary after heartbeats that each have a number of keys, or none while the client is down, and an epoch. */
function after(...heartbeats: [count: number | null, epoch: number][]): string {
  let signing: Signing | null = null;
  for (const [count, lastTurn] of heartbeats) {
    const keys = count === null ? null : { identity: `digest-${count}`, count };
    const usual = { unit: 'epoch', standing: 'active', turns: 'SSSS', missableBlocks: null, error: null } as const;
    const facts = { ...usual, keys, lastTurn, currentTurn: lastTurn };
    signing = judgeSigning(facts, { isRunning: count !== null, isStuck: false }, signing);
  }
  return signing === null ? '' : signingSummary(signing);
}

it('a validator that attests with some of its keys says how many are gone, also after a restart', () => {
  expect(after([4, 10], [null, 11], [2, 12], [2, 13])).toBe('Signing: only 2 of its 4 keys are loaded.');
  expect(after([4, 10], [2, 11], [null, 12], [3, 13])).toBe('Signing: only 3 of its 4 keys are loaded.');
});

it('the loss is forgotten when the keys return, and never by time alone', () => {
  expect(after([4, 10], [2, 11], [4, 12])).toBe('Signing.');
  expect(after([4, 10], [2, 11], [2, 100_000], [2, 100_001])).toContain('only 2');
});
