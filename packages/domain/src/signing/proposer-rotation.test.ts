import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { nextProposers } from './proposer-rotation.ts';

const setOf = (powers: readonly bigint[], priorities: readonly bigint[] = []) =>
  powers.map((power, index) => ({ address: `${index}`, power, priority: priorities[index] ?? 0n }));

it("gives the sequence of CometBFT's TestProposerSelection1", () => {
  const expected =
    'foo baz foo bar foo foo baz foo bar foo foo baz foo foo bar foo baz foo foo bar' +
    ' foo foo baz foo bar foo foo baz foo bar foo foo baz foo foo bar foo baz foo foo bar' +
    ' foo baz foo foo bar foo baz foo foo bar foo baz foo foo foo baz bar foo foo foo baz';
  const set = Object.entries({ foo: 1000n, bar: 300n, baz: 330n });
  const validators = set.map(([address, power]) => ({ address, power, priority: 0n }));
  expect(nextProposers(validators, expected.split(' ').length).join(' ')).toBe(expected);
});

it('lets each validator propose by its share of the power, in whatever order and unit the set is listed', async () => {
  await fc.assert(
    fc.property(fc.array(fc.bigInt(1n, 20n), { minLength: 1, maxLength: 8 }), (powers) => {
      const total = Number(powers.reduce((sum, power) => sum + power));
      const proposers = nextProposers(setOf(powers), total);
      expect(powers.map((_, index) => BigInt(proposers.filter((one) => one === `${index}`).length))).toEqual(powers);
      expect(nextProposers(setOf(powers.map((power) => power << 52n)).reverse(), total)).toEqual(proposers);
    }),
    { seed: 1 },
  );
});

it('shrinks priorities that lie more than twice the total power apart', () => {
  // They become 20 and -20. Unscaled, the first would propose a hundred times in a row.
  expect(nextProposers(setOf([10n, 10n], [1000n, -1000n]), 5).join('')).toBe('00010');
});
