import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type ConsensusView, canMissBlocks, consensusViewOf, proposalToAwait } from './block-moment.ts';
import { nextProposers } from './proposer-rotation.ts';

function viewOf(powers: readonly bigint[], proposer: string): ConsensusView {
  const validators = powers.map((power, index) => ({ address: `${index}`, power, priority: 0n }));
  return {
    address: '0',
    height: 50,
    round: 0,
    startsAt: 0,
    isBetweenBlocks: true,
    hasVoted: true,
    proposer,
    validators,
  };
}

it('waits only for a block of its own, only within the time left, and only if more blocks are free after it', async () => {
  const powers = fc.array(fc.bigInt(1n, 30n), { minLength: 2, maxLength: 9 });
  const times = [fc.integer({ min: 500, max: 12_000 }), fc.nat(60_000)] as const;
  await fc.assert(
    fc.property(powers, fc.constantFrom('0', '1'), ...times, (powers, proposer, blockMs, leftMs) => {
      const view = viewOf(powers, proposer);
      const awaited = proposalToAwait(view, blockMs, leftMs);
      fc.pre(awaited !== null);
      const blocks = Number(awaited) - view.height + 1;
      const proposers = [proposer, ...nextProposers(view.validators, 600)];
      expect(proposers[blocks - 1]).toBe('0');
      expect(blocks * blockMs).toBeLessThanOrEqual(leftMs);
      expect(proposers.indexOf('0', blocks) - blocks).toBeGreaterThan(proposers.indexOf('0'));
    }),
    { seed: 1 },
  );
});

it('lets a small validator go at once, unless its proposal is next', () => {
  expect(proposalToAwait(viewOf([1n, 50n, 50n], '1'), 5_000, 60_000)).toBeNull();
  expect(proposalToAwait(viewOf([1n, 50n, 50n], '0'), 5_000, 60_000)).toBe(50);
});

it('knows that the chain waits for a validator with a third of the power', () => {
  expect(canMissBlocks(viewOf([100n, 200n], '0'))).toBe(false);
  expect(canMissBlocks(viewOf([100n, 201n], '0'))).toBe(true);
  expect(canMissBlocks({ ...viewOf([1n, 200n], '0'), address: 'another' })).toBe(false);
});

it('reads no view from a dump with a part of another form', async () => {
  const validator = { address: 'AB', voting_power: '10', proposer_priority: '-5' };
  const read = (state: object, entry: object = {}) => {
    const validators = { validators: [{ ...validator, ...entry }], proposer: validator };
    const valid = { height: '7', round: 0, step: 1, start_time: '2026-01-02T03:04:05.678901234Z', validators };
    return consensusViewOf({ round_state: { ...valid, last_commit: { votes: ['Vote{0:AB 6}'] }, ...state } }, 'AB');
  };
  expect(read({})).toMatchObject({ height: 7, hasVoted: true, validators: [{ power: 10n, priority: -5n }] });
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 1 }), (odd) => {
      fc.pre(!/\d/.test(JSON.stringify(odd)));
      for (const key of ['height', 'start_time', 'validators', 'last_commit']) expect(read({ [key]: odd })).toBeNull();
      for (const key of ['voting_power', 'proposer_priority']) expect(read({}, { [key]: odd })).toBeNull();
    }),
    { seed: 1 },
  );
});
