import { describe, expect, test } from 'vitest';
import { START_GATE_NAMES } from '../../guards/guard-table.ts';
import { ASKED_AT, answerFor, everyPair, holdsOn, neverTogether, waysAround } from '../../testing/rule-combination.ts';
import { WHAT_HOLDS } from '../../testing/what-holds.ts';
import type { StartPurpose } from './start-gate.ts';

const PURPOSES: readonly StartPurpose[] = ['upgrade', 'retry', 'rollback'];
const codesOf = (gates: readonly (typeof START_GATE_NAMES)[number][]) => gates.map((gate) => WHAT_HOLDS[gate].code);
const pairs = everyPair();
const together = pairs.filter(([first, second]) => neverTogether(first, second) === null);
const apart = pairs.filter(([first, second]) => neverTogether(first, second) !== null);

describe.each(PURPOSES)('any two rules hold a node (%s)', (purpose) => {
  test('no rule alone blocks what it should pass, and each appears in the decision and the waiting reasons', () => {
    expect(answerFor({ gates: [], purpose })).toEqual({ decided: [], reported: [], starts: true });
    for (const gate of START_GATE_NAMES) {
      const codes = holdsOn(gate, purpose) ? codesOf([gate]) : [];
      const answer = { decided: codes, reported: codes, starts: codes.length === 0 };
      expect(answerFor({ gates: [gate], purpose }), gate).toEqual(answer);
    }
  });

  test('both are reported, in gate order, whichever came first', () => {
    for (const pair of together) {
      const codes = codesOf(pair.filter((gate) => holdsOn(gate, purpose)));
      const answer = { decided: codes, reported: codes, starts: codes.length === 0 };
      expect(answerFor({ gates: pair, purpose }), pair.join(' and ')).toEqual(answer);
      expect(answerFor({ gates: pair.toReversed(), purpose }), pair.toReversed().join(' and ')).toEqual(answer);
    }
  });

  test('with one overridden the other still blocks, and with both overridden the node starts', () => {
    for (const pair of together) {
      for (const override of [[pair[0]], [pair[1]], pair]) {
        const left = pair.filter((gate) => !override.includes(gate) || waysAround(gate) === null);
        const codes = codesOf(left.filter((gate) => holdsOn(gate, purpose)));
        const answer = { decided: codes, reported: codes, starts: codes.length === 0 };
        expect(answerFor({ gates: pair, purpose, override }), `${pair.join(' and ')}, less ${override}`).toEqual(
          answer,
        );
      }
    }
  });
});

test('an expired override has no effect, whatever else blocks the node', () => {
  const overridable = together.filter((pair) => pair.some((gate) => typeof waysAround(gate) === 'object'));
  expect(overridable.length).toBeGreaterThan(50);
  for (const pair of overridable) {
    const override = pair.filter((gate) => waysAround(gate) !== 'force');
    const codes = codesOf(pair);
    const answer = answerFor({ gates: pair, purpose: 'upgrade', override, expiresAt: ASKED_AT });
    expect(answer, pair.join(' and ')).toEqual({ decided: codes, reported: codes, starts: false });
  }
});

test('of two rules that never block one node together, the one that applies is reported', () => {
  for (const pair of apart) {
    const { reported, starts } = answerFor({ gates: pair, purpose: 'upgrade' });
    expect(reported, pair.join(' and ')).toHaveLength(1);
    expect(codesOf(pair)).toContain(reported[0]);
    expect(starts).toBe(false);
  }
});
