import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';

/** Bounded, because a batch locks its rows together and resolves its callers in one turn of the event loop. */
const LARGEST_BATCH = 250;

export interface BatchOptions<Item> {
  /** Delay between batches. The first call after an idle period does not wait. */
  readonly restMs?: number | (() => number);
  /** The most items in a batch, if not the default. */
  readonly largest?: number;
  /** Items with the same key go into separate batches, in arrival order. */
  readonly keyOf?: (item: Item) => string;
}

interface Call<Item, Answer> {
  readonly item: Item;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Turns a batch function into a function of one item. One batch runs at a time, so a burst uses a single pooled
 * connection, and batches grow as the database slows down.
 * @param work returns results in the order of the items, or nothing; if it throws, every caller in the batch fails
 */
export function batched<Item, Answer = void>(
  work: (items: Item[]) => Promise<readonly Answer[]> | Promise<void>,
  { restMs = 0, largest = LARGEST_BATCH, keyOf }: BatchOptions<Item> = {},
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
      if (batch.size === largest) break;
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
      await sleep(typeof restMs === 'number' ? restMs : restMs());
    }
    running = false;
  }

  return (item) =>
    new Promise((resolve, reject) => {
      waiting.add({ item, resolve, reject });
      if (!running) void run();
    });
}
