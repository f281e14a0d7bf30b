import { expect, test } from 'vitest';
import { aRow, aSnapshot, inFlight } from '../../testing/snapshot-builder.ts';
import { decideNext } from '../decide/decide-next.ts';

const now = 100_000;

/** The decision for two thousand pending nodes, in addition to these. */
function decide({ offered = 0, begunLately = 0, begunLongAgo = 0 }) {
  const ids = (length: number, prefix: string) => Array.from({ length }, (_, index) => `${prefix}${index}`);
  const nodes = [
    ...ids(begunLongAgo, 'a').map((id) => inFlight(id, { startedAt: now - 15_000 })),
    ...ids(begunLately, 'b').map((id) => inFlight(id, { startedAt: now - 14_999 })),
    ...ids(offered, 'c').map((id) => aRow(id, { offeredAt: now - 1 })),
    ...ids(2_000, 'd').map((id) => aRow(id)),
  ];
  return decideNext(aSnapshot({ rollout: { strategy: 'all_at_once' }, nodes }), now);
}

test.each([
  ['the first wave is a hundred', {}, 100],
  ['a wave is as large as what the engine began lately', { begunLately: 320 }, 320],
  ['an answer holds at most 500 nodes', { begunLately: 900 }, 500],
  ['nodes in flight neither widen a wave nor hold it back', { begunLongAgo: 5_000 }, 100],
  ['a wave that is half taken is filled up', { begunLately: 320, offered: 150 }, 170],
])('%s', (_, rows, count) => {
  expect(decide(rows)).toMatchObject({ kind: 'run', nodes: { length: count } });
});

test('nothing more is offered while most of a wave is outstanding, and the rollout polls', () => {
  expect(decide({ offered: 51 })).toMatchObject({
    kind: 'wait',
    until: now + 1_000,
    reasons: [{ code: 'nodes_offered', params: { count: 51 } }],
  });
});
