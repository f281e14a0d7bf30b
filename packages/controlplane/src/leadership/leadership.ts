import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fence } from '../db/fence.ts';
import type { Logger } from '../feature/feature.ts';
import { type Blocker, LeaseStore, type LeaseTimes } from './lease-store.ts';

/** After a silent failure, another process leads within `leaseMs` and three times `renewMs`. */
const LEASE_TIMES: LeaseTimes = { leaseMs: 8000, renewMs: 1000, timeoutMs: 5000 };

export interface LeadershipOptions {
  readonly databaseUrl: string;
  readonly log: Logger;
  /** The loops to compete for. Each has its own lease, because instances may be configured with different loops. */
  readonly names: readonly string[];
  readonly onElected: (name: string) => void;
  readonly times?: LeaseTimes | undefined;
}

/** One unbroken period of leading one loop. */
interface Term extends Fence {
  readonly token: number;
}

/** Leader election by leases, renewed on a dedicated connection so that a busy pool cannot delay them. */
export class Leadership {
  readonly #options: LeadershipOptions;
  readonly #times: LeaseTimes;
  readonly #terms = new Map<string, Term>();
  readonly #succeeded = new Set<string>();
  readonly #stopping = new AbortController();
  #running: Promise<void> = Promise.resolve();
  #lastWarning = '';

  constructor(options: LeadershipOptions) {
    this.#options = options;
    this.#times = options.times ?? LEASE_TIMES;
  }

  start(): void {
    if (this.#options.names.length > 0) this.#running = this.#run();
  }

  /** The fence for the loop's writes, if this process leads it. */
  fenceOf(name: string): Fence | undefined {
    return this.#terms.get(name);
  }

  /** Records a successful run with the next renewal, so that every instance can see that the loop works. */
  noteSuccess(name: string): void {
    this.#succeeded.add(name);
  }

  /** Releases the leases. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      let store: LeaseStore | undefined;
      try {
        store = new LeaseStore(this.#options.databaseUrl, this.#times);
        await store.connect();
        while (!this.#stopping.signal.aborted) {
          await this.#renew(store);
          await this.#pause(this.#times.renewMs);
        }
        await store.release();
      } catch (error) {
        this.#warn({ err: error }, `leader election failed; retrying: ${(error as Error).message}`);
      }
      for (const term of this.#terms.values()) term.close();
      store?.close();
      await this.#pause(this.#times.renewMs / 4);
    }
  }

  async #renew(store: LeaseStore): Promise<void> {
    const succeeded = [...this.#succeeded];
    this.#succeeded.clear();
    const tokens = await store.claim(this.#options.names, succeeded);
    for (const [name, term] of this.#terms) if (tokens.get(name) !== term.token) term.close();
    const held = [...tokens.keys()];
    const starting = held.filter((name) => !this.#terms.has(name));
    const blockers = held.length > 0 ? await store.evict(held, starting) : [];
    for (const [name, token] of tokens) {
      if (blockers.some((blocker) => blocker.name === name)) this.#terms.get(name)?.close();
      else if (starting.includes(name)) this.#lead(name, token, store);
    }
    this.#reportLegacy(blockers);
  }

  #lead(name: string, token: number, store: LeaseStore): void {
    const { log, onElected } = this.#options;
    const ended = new AbortController();
    setMaxListeners(0, ended.signal); // one for each connection that the loop uses
    const close = (): void => {
      if (ended.signal.aborted) return;
      this.#terms.delete(name);
      const message = `this instance is no longer the leader for ${name}`;
      if (!this.#stopping.signal.aborted) log.warn({ reconciler: name, token }, message);
      ended.abort(new Error(message));
    };
    this.#terms.set(name, { token, signal: ended.signal, checks: store.checks(name, token), close });
    log.info({ reconciler: name, token }, `this instance is now the leader for ${name}`);
    onElected(name);
  }

  #reportLegacy(blockers: readonly Blocker[]): void {
    const pids = [...new Set(blockers.filter(({ legacy }) => legacy).map(({ pid }) => pid))].sort();
    if (pids.length === 0) this.#lastWarning = '';
    else {
      const advice = `if none is running, end its Postgres session with pg_terminate_backend (pid ${pids.join(', ')})`;
      this.#warn({ pids }, `a reconciler of release 0.1.0 leads until it stops; ${advice}`);
    }
  }

  /** Logs a lasting condition once. */
  #warn(fields: object, message: string): void {
    if (message !== this.#lastWarning) this.#options.log.warn(fields, message);
    this.#lastWarning = message;
  }

  async #pause(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.#stopping.signal }).catch(() => undefined); // an abort only ends the wait
  }
}
