import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { countQuorum, type VotingNode } from './count-quorum.ts';
import { DEFAULT_QUORUM, hasRoom } from './quorum-facts.ts';

const NOW = 1_000_000;
const CHAIN = { ...DEFAULT_QUORUM, chain: 'gaia', stillMs: 0, maxBlockIntervalMs: 60_000 };
const REPORT = { own: '25', total: '100', absent: {}, at: NOW };
const aVoter = (id: string, over: Partial<VotingNode> = {}): VotingNode => ({
  id,
  name: id,
  nodeType: 'validator',
  key: id,
  report: REPORT,
  configured: null,
  metricTotal: null,
  isInFlight: false,
  isUnavailable: false,
  isDown: false,
  stillMs: 0,
  ...over,
});

test('a validator may stop exactly if more than two thirds stay online, or if they never could', async () => {
  const validator = fc.record({ power: fc.integer({ min: 1, max: 30 }), copies: fc.nat(3), isOut: fc.boolean() });
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 30 }), fc.array(validator, { maxLength: 8 }), (own, rest) => {
      const set = [{ power: own, copies: 1, isOut: false }, ...rest].map((one, at) => ({ ...one, key: `k${at}` }));
      const sum = (some: typeof rest) => some.reduce((all, { power }) => all + power, 0);
      const absent = Object.fromEntries(set.filter(({ isOut }) => isOut).map(({ key, power }) => [key, `${power}`]));
      const nodes = set.flatMap(({ key, power, copies, isOut }) =>
        Array.from({ length: copies }, (_, copy) => {
          const [isDown, report] = [isOut || copy > 0, { own: `${power}`, total: `${sum(set)}`, absent, at: NOW }];
          return aVoter(`${key}.${copy}`, { key, report, isDown, isUnavailable: isDown });
        }),
      );
      const facts = countQuorum(CHAIN, nodes, NOW);
      const makesBlocks = (some: typeof rest) => 3 * sum(some) > 2 * sum(set);
      expect(hasRoom(facts, { power: BigInt(own), added: BigInt(own), isAlone: true })).toBe(
        makesBlocks(rest.filter(({ isOut }) => !isOut)) || !makesBlocks(rest),
      );
    }),
    { seed: 1, numRuns: 500 },
  );
});

test('a crashed validator counts at once, and later only if the commits lack it', () => {
  const downAfter = (ms: number) => {
    const crashed = aVoter('b', { isDown: true, isUnavailable: true, report: { ...REPORT, at: NOW - ms } });
    return countQuorum(CHAIN, [aVoter('a'), crashed], NOW).down;
  };
  expect([downAfter(5_000), downAfter(120_000)]).toEqual([25n, 0n]);
});

test('a node that is stuck in the past does not say who is absent', () => {
  const stuck = aVoter('b', { stillMs: 120_000, report: { ...REPORT, absent: { foreign: '30' } } });
  expect(countQuorum(CHAIN, [aVoter('a'), stuck], NOW).others).toBe(0n);
});

test('a halt takes the word of both the chain and the node', () => {
  const isHalted = (chain: number, node: number) =>
    countQuorum({ ...CHAIN, stillMs: chain }, [aVoter('a', { stillMs: node })], NOW).voters.get('a')?.isHalted;
  expect([isHalted(90_000, 0), isHalted(0, 90_000), isHalted(90_000, 90_000)]).toEqual([false, false, true]);
});

test('a standby that has never run is no unknown risk while the commits show who is absent', () => {
  const standby = aVoter('standby', { key: null, report: null, isDown: true, isUnavailable: true });
  const unknown = (...nodes: VotingNode[]) =>
    countQuorum({ ...CHAIN, byDefault: false, nodeTypes: ['validator'] }, nodes, NOW).unknown;
  expect(unknown(aVoter('a'), standby)).toEqual([]);
  expect(unknown(aVoter('a'), { ...standby, isInFlight: true })).toEqual(['standby']);
  expect(unknown(standby)).toEqual(['standby']);
});
