import { batched } from '../../db/batched.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';

/** Attempts of one rollout, each on a different node. */
export interface Attempts {
  readonly rolloutId: string;
  readonly refs: readonly AttemptRef[];
}

/** A step that was called this often without a pause belongs to a large rollout, where throughput matters most. */
const MANY_CALLS = 20;
const IDLE_MS = 2_000;
/** How long the calls of a large rollout are gathered. */
const GATHER_MS = 200;

interface Queue<Answer> {
  readonly add: (ref: AttemptRef) => Promise<PromiseSettledResult<Answer>>;
  readonly idle: NodeJS.Timeout;
  calls: number;
}

/**
 * Makes the nodes of a rollout that reach a step at the same time share its transaction. If that fails, each node runs
 * the step alone, so one node's error never becomes another's.
 * @param step one transaction, with an answer for each attempt in their order
 */
export function sharedStep<Answer>(
  step: (attempts: Attempts) => Promise<readonly Answer[]> | Promise<void>,
): (ref: AttemptRef) => Promise<Answer> {
  const queues = new Map<string, Queue<Answer>>();

  async function run(rolloutId: string, refs: readonly AttemptRef[]): Promise<PromiseSettledResult<Answer>[]> {
    try {
      const answers = await step({ rolloutId, refs });
      return refs.map((_, index) => ({ status: 'fulfilled', value: answers?.[index] as Answer }));
    } catch (reason) {
      if (refs.length === 1) return [{ status: 'rejected', reason }];
      return (await Promise.all(refs.map((ref) => run(rolloutId, [ref])))).flat();
    }
  }

  function open(rolloutId: string): Queue<Answer> {
    const queue: Queue<Answer> = {
      calls: 0,
      idle: setTimeout(() => queues.delete(rolloutId), IDLE_MS).unref(),
      add: batched((refs: AttemptRef[]) => run(rolloutId, refs), {
        keyOf: ({ nodeId }) => nodeId,
        restMs: () => (queue.calls > MANY_CALLS ? GATHER_MS : 0),
      }),
    };
    queues.set(rolloutId, queue);
    return queue;
  }

  return async (ref) => {
    const queue = queues.get(ref.rolloutId) ?? open(ref.rolloutId);
    queue.calls += 1;
    queue.idle.refresh();
    const result = await queue.add(ref);
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  };
}

/** Groups items by a key, in the order of their first appearance. */
export function groupsOf<Item>(items: readonly Item[], keyOf: (item: Item) => unknown): [Item, ...Item[]][] {
  return [...Map.groupBy(items, keyOf).values()] as [Item, ...Item[]][]; // no group is empty
}
