import { AsyncLocalStorage } from 'node:async_hooks';

const MEASURE_EVERY_MS = 250;

/** Follows the progress of some work, and of everything that it calls. */
interface Observer {
  readonly onProgress?: () => void;
  /** Raises the timeout of each call to the service manager or to a tool. */
  readonly minCallTimeoutMs?: number;
}

/** A context, because hashing and copying lie many calls below the action whose timeout they renew. */
const context = new AsyncLocalStorage<readonly Observer[]>();
/** The observers whose work has not ended, each with the names of the steps that it has seen. */
const active = new Map<Observer, Set<string>>();

export async function observingProgress<T>(observer: Observer, work: () => Promise<T>): Promise<T> {
  active.set(observer, new Set());
  try {
    return await context.run([...observers(), observer], work);
  } finally {
    active.delete(observer);
  }
}

/** Reports that finite work has advanced, such as by one chunk of a file. A loop that waits must not call it. */
export function noteProgress(): void {
  notify(observers());
}

/**
 * Counts the end of a step as progress, and until then every change of `measure`. A step whose name was seen before
 * does not count, so that polling cannot keep a timeout from expiring.
 */
export async function trackStep<T>(name: string, step: Promise<T>, measure?: () => unknown): Promise<T> {
  const interested = observers().filter((observer) => !active.get(observer)?.has(name));
  if (interested.length === 0) return step;
  for (const observer of interested) active.get(observer)?.add(name);
  let last: unknown;
  const compare = async (): Promise<void> => {
    const now = await measure?.();
    if (now !== last) notify(interested);
    last = now;
  };
  // What cannot be measured shows no progress, and the step reports its own errors.
  const timer = measure && setInterval(() => compare().catch(() => undefined), MEASURE_EVERY_MS).unref();
  try {
    return await step;
  } finally {
    clearInterval(timer);
    notify(interested);
  }
}

/** The timeout of a single call, which shows no progress until it is answered. */
export function callTimeoutMs(usualMs: number): number {
  return Math.max(usualMs, ...observers().map(({ minCallTimeoutMs = 0 }) => minCallTimeoutMs));
}

function observers(): Observer[] {
  return (context.getStore() ?? []).filter((observer) => active.has(observer));
}

function notify(some: readonly Observer[]): void {
  for (const observer of some) if (active.has(observer)) observer.onProgress?.();
}
