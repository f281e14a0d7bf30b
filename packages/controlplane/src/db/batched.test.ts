import { expect, it } from 'vitest';
import { type BatchOptions, batched } from './batched.ts';

function shouting(options?: BatchOptions<string>) {
  const batches: string[][] = [];
  const shout = batched(async (words: string[]) => {
    batches.push(words);
    if (words.includes('bad')) throw new Error('refused');
    return words.map((word) => word.toUpperCase());
  }, options);
  return { batches, shout };
}

it('concurrent callers share a batch, and each gets its own result', async () => {
  const { batches, shout } = shouting();
  expect(await Promise.all(['a', 'b', 'a'].map(shout))).toEqual(['A', 'B', 'A']);
  expect(batches).toEqual([['a', 'b', 'a']]);
});

it('items of one key follow one another', async () => {
  const { batches, shout } = shouting({ keyOf: (word) => word.charAt(0) });
  await Promise.all(['a1', 'a2', 'b1', 'a3'].map(shout));
  expect(batches).toEqual([['a1', 'b1'], ['a2'], ['a3']]);
});

it('a large burst is split into batches', async () => {
  const { batches, shout } = shouting();
  await Promise.all(Array.from({ length: 600 }, () => shout('a')));
  expect(batches.map((batch) => batch.length)).toEqual([250, 250, 100]);
});

it('a failure rejects every caller of its batch, and the next batch runs', async () => {
  const { shout } = shouting();
  const ends = await Promise.allSettled(['a', 'bad'].map(shout));
  expect(ends.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect(await shout('b')).toBe('B');
});
