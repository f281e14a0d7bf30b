import type { QuorumFacts } from '@hoodcloud/domain/policy/quorum-facts';
import { expect, test } from 'vitest';
import { powerShares, unacknowledgedShare } from './power-shares.ts';

const votersOf = (powers: Record<string, bigint>) =>
  new Map(Object.entries(powers).map(([key, power]) => [key, { key, power, isCounted: false, isHalted: false }]));
const POWER: QuorumFacts = {
  chain: 'gaia',
  limit: { numerator: 1n, denominator: 3n },
  nodeTypes: ['validator'],
  total: 40n,
  down: 0n,
  names: [],
  unknown: [],
  inFlight: [],
  others: 0n,
  voters: votersOf({ a: 10n, b: 10n, c: 5n }),
};
const node = (node_id: string) => ({ node_id, node_name: node_id, source_version: null, online: true });
const batches = [
  { index: 0, canary: false, of: null, nodes: [node('a'), node('b')] },
  { index: 1, canary: false, of: null, nodes: [node('c'), node('full')] },
];

test("the share of the chain's voting power is reported per batch", () => {
  const share = { measure: 'power', zone: null, total: 40 };
  expect(powerShares(POWER, {}, batches)).toEqual([
    { ...share, batch_index: 0, down: 20 },
    { ...share, batch_index: 1, down: 5 },
  ]);
  expect(powerShares(POWER, { max_in_flight: 1 }, batches)).toMatchObject([{ down: 10 }, { down: 5 }]);
  expect(powerShares(null, {}, batches)).toEqual([]);
});

test('a power too large for a JSON number is reported in larger units', () => {
  const large = { ...POWER, total: 4n * 10n ** 17n, voters: votersOf({ a: 10n ** 17n }) };
  const [share] = powerShares(large, {}, batches);
  expect(share && share.down / share.total).toBeCloseTo(0.25, 10);
  expect(Number.isSafeInteger(share?.total)).toBe(true);
});

test('all_at_once over the limit is rejected with the share, and accepted when the share is acknowledged', () => {
  const ask = (over: object, power = POWER) =>
    unacknowledgedShare(power, { strategy: 'all_at_once', ...over }, ['a', 'b', 'c']).map(({ message }) => message);
  expect(ask({})).toEqual([
    'Upgrading all nodes at once takes down 0.63 of the voting power of gaia, and less than 1/3 may be down: use batches, or acknowledge it with acknowledge_quorum_share "0.63" (--acknowledge-quorum-share 0.63).',
  ]);
  expect(ask({ acknowledge_quorum_share: '0.75' })).toHaveLength(1);
  expect(ask({ acknowledge_quorum_share: '0.63' })).toEqual([]);
  expect(ask({ max_in_flight: 1 })).toEqual([]);
  expect(ask({ strategy: 'rolling' })).toEqual([]);
  expect(ask({ acknowledge_quorum_share: 'unknown' }, { ...POWER, total: null })).toEqual([]);
});
