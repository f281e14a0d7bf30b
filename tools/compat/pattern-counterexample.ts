import * as fc from 'fast-check';
import { xorshift128plus } from 'pure-rand/generator/xorshift128plus';

const SAMPLES = 500;
/** One draw in this many prefers the ends of a range, where two patterns most often differ. */
const BIAS = 3;
/** The generator supports no lookarounds; samples are filtered by the whole pattern afterwards. */
const LOOKAROUND = /\(\?<?[=!](?:\\.|\[(?:\\.|[^\]\\])*\]|\((?:\\.|[^)\\])*\)|[^()\\[])*\)/g;

/**
 * Searches seeded samples of `before` for a string that `after` rejects, so a pattern may be widened but not narrowed.
 * @returns the string, or undefined when `after` accepts every sample
 */
export function patternCounterexample(before: string, after: string, maxLength = Infinity): string | undefined {
  if (before === after) return undefined;
  const [old, current] = [new RegExp(before), new RegExp(after)];
  const generator = new RegExp(before.replace(LOOKAROUND, ''));
  const random = new fc.Random(xorshift128plus(1));
  return (['xsmall', 'medium'] as const)
    .map((size) => fc.stringMatching(generator, { size }))
    .flatMap((texts) => Array.from({ length: SAMPLES }, () => texts.generate(random, BIAS).value))
    .find((text) => text.length <= maxLength && old.test(text) && !current.test(text));
}
