import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { lacksFork } from './old-release.ts';

const part = fc.nat(3);
const numbers = fc.tuple(part, part, part);
const text = (version) => `v${version.join('.')}`;

it('the version that a fork replaced lacks it, and no version from its release on does', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(numbers, { minLength: 3, maxLength: 3, selector: text }), (three) => {
      const [old, release, later] = three.map(text).toSorted();
      const fork = { before: [old], release };
      expect([old, release, later].map((version) => lacksFork(version, fork))).toEqual([true, false, false]);
    }),
    { seed: 1 },
  );
});
