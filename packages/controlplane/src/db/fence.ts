import { AsyncLocalStorage } from 'node:async_hooks';

/** A condition that every write of some work must pass, inside the write's own transaction. */
export interface Fence {
  /** Aborts when the condition is known to be false for good. */
  readonly signal: AbortSignal;
  /** Statements that run right after BEGIN. Each selects one row with the boolean `passed`. */
  readonly checks: readonly string[];
  /** Called when a check fails. It must abort the signal. */
  close(): void;
}

const fences = new AsyncLocalStorage<Fence>();

/** Runs work whose database writes, through any `Database`, commit only while they pass the fence. */
export function behindFence<Result>(fence: Fence, work: () => Promise<Result>): Promise<Result> {
  return fences.run(fence, work);
}

export function currentFence(): Fence | undefined {
  return fences.getStore();
}

type Query = (text: string, values?: unknown[]) => Promise<unknown>;

/** One use of a pooled connection behind a fence. A write outside a transaction gets a transaction of its own. */
export class FencedQueries {
  readonly #fence: Fence;
  readonly #query: Query;
  #inTransaction = false;

  constructor(fence: Fence, query: Query) {
    this.#fence = fence;
    this.#query = query;
  }

  async query(text: string, values: unknown[]): Promise<unknown> {
    if (text === 'commit' || text === 'rollback') {
      this.#inTransaction = false;
      return this.#query(text);
    }
    this.#fence.signal.throwIfAborted();
    // The schema has no function that writes, other than triggers.
    if (this.#inTransaction || /^\s*select\b/i.test(text)) return this.#query(text, values);
    if (/^(begin|start transaction)\b/.test(text)) {
      await this.#begin(text);
      this.#inTransaction = true;
      return { command: 'BEGIN', rows: [] };
    }
    await this.#begin('begin');
    const result = await this.#orRollBack(() => this.#query(text, values));
    await this.#query('commit');
    return result;
  }

  #begin(statement: string): Promise<void> {
    return this.#orRollBack(async () => {
      const results = (await this.#query([statement, ...this.#fence.checks].join('; '))) as {
        rows: { passed: boolean }[];
      }[];
      if (!results.slice(1).every(({ rows }) => rows[0]?.passed)) this.#fence.close();
      this.#fence.signal.throwIfAborted();
    });
  }

  async #orRollBack<Result>(work: () => Promise<Result>): Promise<Result> {
    try {
      return await work();
    } catch (error) {
      await this.#query('rollback').catch(() => undefined); // It fails only on a broken connection, which the pool drops.
      throw error;
    }
  }
}
