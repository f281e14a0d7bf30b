import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { whyCannotPage } from './paging.ts';

const good = { chains: null, isFailing: false, lagMs: 60_000 };
const loop = { name: 'watch', intervalMs: 600_000, sinceSuccessMs: 660_000 };
const well = { chains: ['a', 'b'], channels: [good], loops: [loop], hearsAgents: true };

it.each([
  [{}, null],
  [{ chains: [] }, null],
  [{ channels: [{ ...good, chains: ['a'] }] }, null],
  [{ channels: [good, { ...good, isFailing: true }] }, null],
  [
    {
      channels: [
        { ...good, chains: ['a'] },
        { ...good, isFailing: true },
      ],
    },
    'channel of b',
  ],
  [{ channels: [{ ...good, chains: ['typo'] }] }, 'no working'],
  [{ loops: [{ ...loop, sinceSuccessMs: 721_000 }] }, 'watch'],
  [{ loops: [{ ...loop, sinceSuccessMs: null }] }, 'watch'],
  [{ hearsAgents: false }, 'gateway'],
])('with %j, the obstacle to a page is: %s', (change, why) => {
  expect(whyCannotPage({ ...well, ...change })).toEqual(why && expect.stringContaining(why));
});

it('broken channels never suffice, and one working channel for all chains always does', async () => {
  const someChains = fc.subarray(['a', 'b', 'c']);
  const broken = fc
    .tuple(fc.option(someChains), fc.constantFrom({ isFailing: true }, { lagMs: 121_000 }))
    .map(([chains, fault]) => ({ ...good, chains, ...fault }));
  await fc.assert(
    fc.property(someChains, fc.array(broken), (chains, channels) => {
      expect(whyCannotPage({ ...well, chains, channels })).not.toBeNull();
      expect(whyCannotPage({ ...well, chains, channels: [...channels, good] })).toBeNull();
    }),
    { seed: 1 },
  );
});
