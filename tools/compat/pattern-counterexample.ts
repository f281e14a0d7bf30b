import fc from 'fast-check';

const SAMPLES = 500;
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
  return (['xsmall', 'medium'] as const)
    .flatMap((size) => fc.sample(fc.stringMatching(generator, { size }), { seed: 1, numRuns: SAMPLES }))
    .find((text) => text.length <= maxLength && old.test(text) && !current.test(text));
}
