import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { setsHaltHeight } from './fork.ts';

const SPELLINGS = [
  'halt-height = %',
  'halt-height="%"',
  'halt_height: %',
  'GAIAD_HALT_HEIGHT=%',
  'gaiad start --halt-height %',
];

test('a halt height is found in every spelling, unless it is another height or commented out', async () => {
  const heights = fc.integer({ min: 1 });
  const property = fc.property(fc.constantFrom(...SPELLINGS), heights, heights, (spelling, height, other) => {
    const line = spelling.replace('%', String(height));
    expect(setsHaltHeight(`pruning = "default"\n${line} # for the fork\n`, other)).toBe(other === height);
    expect(setsHaltHeight(`pruning = "default"\r\n${line}\r\n`, height)).toBe(true);
    expect(setsHaltHeight(spelling.replace('%', `${height}0`), height)).toBe(false);
    expect(setsHaltHeight(`# ${line}\nhalt-height = 0\n`, height)).toBe(false);
  });
  await fc.assert(property, { seed: 18 });
});
