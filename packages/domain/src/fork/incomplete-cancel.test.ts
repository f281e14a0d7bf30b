import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { leftoversOf, needsPerson } from './incomplete-cancel.ts';
import { STAGE_STATES } from './staging.ts';

const FLAGS = 'online hasUnansweredStage gotHaltHeight hasHalted isPastHeight swappedLate isTakenOver'.split(' ');
const anyNode = fc.record({
  stageState: fc.constantFrom(...STAGE_STATES),
  ...Object.fromEntries(FLAGS.map((flag) => [flag, fc.boolean()])),
});
const forAnyNode = (check) => fc.assert(fc.property(anyNode, check), { seed: 7 });

it('an armed node that is offline below the height is always reported', () => {
  forAnyNode((any) => {
    const node = { ...any, stageState: 'armed', online: false, isPastHeight: false };
    expect([leftoversOf(node).includes('armed'), needsPerson(node, true)]).toEqual([true, true]);
  });
});

it('a node that got no halt height is never said to halt', () => {
  forAnyNode((any) => {
    expect(leftoversOf({ ...any, gotHaltHeight: false }).filter((one) => one.startsWith('halt'))).toEqual([]);
  });
});

it('past the height, only a swap is left to report', () => {
  forAnyNode((any) => {
    expect([[], ['swapped']]).toContainEqual(leftoversOf({ ...any, isPastHeight: true }));
  });
});
