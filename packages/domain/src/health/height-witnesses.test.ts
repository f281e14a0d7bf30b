import { expect, test } from 'vitest';
import { agreedHeight, type HeightWitness, restartedAt } from './height-witnesses.ts';

const clock = { now: 1_000_000, maxBlockIntervalMs: 60_000 };
const moving = (height: number, more: Partial<HeightWitness> = {}): HeightWitness => ({
  ...{ height, grewAt: clock.now, isSyncing: false, inMaintenance: false, reference: null },
  ...more,
});
const stuck = (height: number, more: Partial<HeightWitness> = {}) => moving(height, { grewAt: 0, ...more });
const sees = (height: number, grewAt = clock.now) => ({ reference: { height, grewAt } });
const [syncing, restarting] = [{ isSyncing: true }, { inMaintenance: true }];

test.each<[string, HeightWitness[], number, boolean]>([
  ['a single node', [moving(60)], 60, false],
  ['a single node that its reference contradicts', [moving(9000, sees(60))], 60, true],
  ['a single node with a stuck reference', [moving(60, sees(7, 0))], 60, false],
  ['two nodes, one far ahead', [moving(60), moving(9000)], 60, true],
  ['two nodes, one stuck', [stuck(60), moving(330)], 330, false],
  ['three nodes, one far ahead', [moving(60), moving(61), moving(9000)], 61, true],
  ['three nodes, one far behind', [moving(1), moving(60), moving(61)], 60, true],
  ['two halted nodes and one that says it goes on', [stuck(60), stuck(60), moving(330)], 60, true],
  ['the same, with a reference that only that one relays', [stuck(60), stuck(60), moving(330, sees(330))], 60, true],
  ['the same, with a reference that two relay', [stuck(60, sees(330)), stuck(60), moving(330, sees(331))], 330, true],
  ['three halted nodes and two that go on', [stuck(60), stuck(60), stuck(60), moving(330), moving(331)], 330, true],
  ['two nodes that catch up and one at the head', [moving(5, syncing), moving(7, syncing), moving(330)], 330, false],
  [
    'two stuck nodes that two have passed as they catch up',
    [stuck(60), stuck(68), moving(90, syncing), moving(91, syncing)],
    90,
    true,
  ],
  [
    'two stuck nodes, one at the head and one that has passed them',
    [stuck(60), stuck(60), moving(330), moving(90, syncing)],
    90,
    true,
  ],
  [
    'two stuck nodes that only one has passed',
    [stuck(60), stuck(60), moving(9, syncing), moving(90, syncing)],
    60,
    true,
  ],
  ['two nodes, one stuck and one that has passed it', [stuck(60), moving(90, syncing)], 90, false],
  [
    'two nodes at the head, and more that catch up',
    [
      moving(330),
      moving(331),
      ...[60, 60, 60].map((one) => stuck(one)),
      ...[90, 91, 92].map((one) => moving(one, syncing)),
    ],
    330,
    true,
  ],
  ['two nodes that a rollout restarts', [stuck(60, restarting), stuck(60, restarting), moving(70)], 70, false],
  ['nodes that all catch up', [moving(5, syncing), moving(7, syncing)], 5, true],
  ['five that catch up, far apart', [134, 155, 177, 200, 201].map((one) => moving(one, syncing)), 200, true],
  ['the same, one on another network', [134, 155, 177, 200, 9000].map((one) => moving(one, syncing)), 200, true],
  [
    'a stuck node that four have passed',
    [stuck(60), ...[70, 80, 200, 201].map((one) => moving(one, syncing))],
    200,
    true,
  ],
  ['five at the head, two of them far ahead', [60, 60, 61, 9000, 9000].map((one) => moving(one)), 61, true],
])('the height of a chain with %s', (_, nodes, height, isConfirmed) => {
  expect(agreedHeight(nodes, clock)).toEqual({ height, isConfirmed });
});

test('a stored height that only one node ever had gives way to two that advance', () => {
  const stored = { bestHeight: 9000, grewAt: 0 };
  expect(restartedAt(stored, [moving(60), moving(60), moving(9001)], clock)?.height).toBe(60);
  expect(restartedAt(stored, [stuck(9000), stuck(7)], clock)).toBeNull();
  expect(restartedAt({ ...stored, grewAt: clock.now }, [moving(60), moving(60)], clock)).toBeNull();
});
