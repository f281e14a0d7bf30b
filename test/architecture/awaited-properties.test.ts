import { expect, it } from 'vitest';
import { readText, trackedFiles } from '../../tools/checks/tracked-files.mjs';

// `assert` returns a promise, and a test that drops it has passed before its property is tried.
it('every property test waits for its result', async () => {
  const uses = (await trackedFiles())
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) =>
      [...(readText(file) ?? '').matchAll(/(\S+)\s+fc\.assert\(/g)].map(([, before]) => ({
        file,
        before,
      })),
    );
  expect(uses.length).toBeGreaterThan(100);
  expect(uses.filter(({ before }) => !['await', 'return', '=>'].includes(before))).toEqual([]);
});
