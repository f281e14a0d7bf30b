import { expect, it } from 'vitest';
import type { Database } from '../db/database.ts';
import { type Pruning, pruneInTurn } from './prune.ts';

const NO_DATABASE = undefined as unknown as Database;

/** A table with so many rows that are due. */
function table(name: string, rows: number, order: string[] = []): Pruning & { readonly left: () => number } {
  let due = rows;
  return {
    table: name,
    left: () => due,
    prune: async (_, limit) => {
      order.push(name);
      const went = Math.min(due, limit);
      due -= went;
      return went;
    },
  };
}

const LIMITS = { batch: 10, pauseMs: 0, budgetMs: 60_000 };

it('takes a batch of each table in turn until nothing is due', async () => {
  const order: string[] = [];
  const result = await pruneInTurn(NO_DATABASE, [table('a', 25, order), table('b', 3, order)], LIMITS);
  expect(result).toEqual({ pruned: 28, more: false });
  expect(order).toEqual(['a', 'b', 'a', 'a']);
});

it('starts no statement after its time is up, and reports that more rows are due', async () => {
  const long = table('a', 1_000);
  const result = await pruneInTurn(NO_DATABASE, [long], { ...LIMITS, pauseMs: 5, budgetMs: 20 });
  expect(result.more).toBe(true);
  expect(result.pruned).toBe(1_000 - long.left());
});

it('a failing table does not stop the others, and is reported at the end', async () => {
  const broken: Pruning = { table: 'broken', prune: () => Promise.reject(new Error('no such column')) };
  const sound = table('sound', 25);
  await expect(pruneInTurn(NO_DATABASE, [broken, sound], LIMITS)).rejects.toMatchObject({
    errors: [{ message: 'broken could not be pruned', cause: { message: 'no such column' } }],
  });
  expect(sound.left()).toBe(0);
});
