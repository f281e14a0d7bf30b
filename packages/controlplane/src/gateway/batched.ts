import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';

/** A batch's rows are locked together and its answers come in one turn of the event loop. */
const LARGEST_BATCH = 250;

export interface BatchOptions<Item> {
  /** Milliseconds between the end of a batch and the next one. Who comes after a quiet time doesn't wait. */
  readonly restMs?: number;
  /** Items of one key go into batches one after the other, in the order they came. */
  readonly keyOf?: (item: Item) => string;
}

interface Call<Item, Answer> {
  readonly item: Item;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Makes a function of one item from work that is done for many. One batch runs at a time, so a storm takes one connection of
 * the pool, and the slower the database, the more callers share a statement.
 * @param work answers in the order of the items, or not at all. What it throws, all callers of the batch get.
 */
export function batched<Item, Answer = void>(
  work: (items: Item[]) => Promise<readonly Answer[]> | Promise<void>,
  { restMs = 0, keyOf }: BatchOptions<Item> = {},
): (item: Item) => Promise<Answer> {
  const waiting = new Set<Call<Item, Answer>>();
  let running = false;

  function take(): Call<Item, Answer>[] {
    const batch = new Map<unknown, Call<Item, Answer>>();
    for (const call of waiting) {
      const key = keyOf?.(call.item) ?? call;
      if (batch.has(key)) continue;
      batch.set(key, call);
      waiting.delete(call);
      if (batch.size === LARGEST_BATCH) break;
    }
    return [...batch.values()];
  }

  async function run(): Promise<void> {
    running = true;
    await nextTurn();
    while (waiting.size > 0) {
      const batch = take();
      try {
        const answers = await work(batch.map(({ item }) => item));
        for (const [index, { resolve }] of batch.entries()) resolve(answers?.[index] as Answer);
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
      await sleep(restMs);
    }
    running = false;
  }

  return (item) =>
    new Promise((resolve, reject) => {
      waiting.add({ item, resolve, reject });
      if (!running) void run();
    });
}
