import { createHash } from 'node:crypto';
import { backoffMs } from '@hoodcloud/domain/network/backoff';
import pg from 'pg';
import { Notifications } from '../db/notifications.ts';
import type { Logger, Reconciler } from '../feature/feature.ts';
import { countReconcilerRun } from '../telemetry/reconciler-metrics.ts';

const ERROR_BACKOFF = { firstMs: 500, capMs: 30_000 };

export interface ReconcilerRunnerOptions {
  readonly databaseUrl: string;
  readonly log: Logger;
  readonly reconcilers: readonly Reconciler[];
}

/**
 * Runs reconciler loops until stopped. A `leader` loop runs on one instance at a time, elected by an advisory lock on a
 * dedicated connection; losing the connection loses the leadership. Errors are logged, counted and retried with
 * backoff, and never stop a loop.
 */
export class ReconcilerRunner {
  readonly #options: ReconcilerRunnerOptions;
  readonly #loops: Loop[];
  readonly #leadership: Leadership;
  #notifications: Notifications | undefined;
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: ReconcilerRunnerOptions) {
    this.#options = options;
    this.#leadership = new Leadership(options.databaseUrl, options.log);
    this.#loops = options.reconcilers.map((reconciler) => new Loop(reconciler, options.log, this.#leadership));
  }

  async start(): Promise<void> {
    const { databaseUrl, log } = this.#options;
    this.#notifications = await Notifications.open(databaseUrl, (error) =>
      log.warn({ err: error }, 'Postgres LISTEN connection lost; reconnecting'),
    );
    for (const loop of this.#loops) {
      if (loop.wokenBy !== null) await this.#notifications.listen(loop.wokenBy, () => loop.wake());
    }
    this.#running = Promise.all(this.#loops.map((loop) => loop.run()));
  }

  /** Waits for the current runs to finish, then releases the leadership. */
  async stop(): Promise<void> {
    for (const loop of this.#loops) loop.stop();
    await this.#running;
    await this.#notifications?.close();
    await this.#leadership.close();
  }
}

class Loop {
  readonly #reconciler: Reconciler;
  readonly #log: Logger;
  readonly #leadership: Leadership;
  #stopped = false;
  #woken = false;
  #wakeUp: (() => void) | undefined;
  #failures = 0;

  constructor(reconciler: Reconciler, log: Logger, leadership: Leadership) {
    this.#reconciler = reconciler;
    this.#log = log;
    this.#leadership = leadership;
  }

  get wokenBy(): string | null {
    return this.#reconciler.wokenBy;
  }

  wake(): void {
    this.#woken = true;
    this.#wakeUp?.();
  }

  stop(): void {
    this.#stopped = true;
    this.#wakeUp?.();
  }

  async run(): Promise<void> {
    while (!this.#stopped) {
      this.#woken = false;
      const pauseMs = await this.#runOnce();
      const { restMs = 0 } = this.#reconciler;
      if (restMs > 0) await this.#sleep(restMs, { evenIfWoken: true });
      if (pauseMs > 0 && !this.#woken) await this.#sleep(pauseMs);
    }
  }

  /** @returns how long to sleep unless woken; 0 runs again at once */
  async #runOnce(): Promise<number> {
    const { name, runs } = this.#reconciler;
    const started = Date.now();
    try {
      if (runs === 'leader' && !(await this.#leadership.holds(name))) return this.#reconciler.intervalMs;
      const did = await this.#reconciler.run(new Date());
      this.#failures = 0;
      countReconcilerRun(name, 'ok', did, Date.now() - started);
      if (did === 0) return this.#reconciler.intervalMs;
      this.#log.info({ reconciler: name, did, ms: Date.now() - started }, `${name} processed ${did}`);
      return 0;
    } catch (error) {
      this.#failures += 1;
      countReconcilerRun(name, 'error', 0, Date.now() - started);
      const pauseMs = backoffMs(ERROR_BACKOFF, this.#failures - 1);
      this.#log.error({ err: error, reconciler: name, failures: this.#failures, pauseMs }, `${name} failed; retrying`);
      await this.#sleep(pauseMs, { evenIfWoken: true });
      return 0;
    }
  }

  async #sleep(ms: number, options: { evenIfWoken?: boolean } = {}): Promise<void> {
    if (this.#stopped) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wakeUp = () => {
        if (options.evenIfWoken && !this.#stopped) return;
        clearTimeout(timer);
        resolve();
      };
    });
    this.#wakeUp = undefined;
  }
}

/** Leader election with one advisory lock per loop, all on one dedicated connection. */
class Leadership {
  readonly #databaseUrl: string;
  readonly #log: Logger;
  readonly #held = new Set<string>();
  #client: Promise<pg.Client> | null = null;
  /** The current connection. An earlier one may still emit `end` after this one was opened. */
  #current: pg.Client | null = null;
  /** Serializes queries on the connection. */
  #asked: Promise<unknown> = Promise.resolve();

  constructor(databaseUrl: string, log: Logger) {
    this.#databaseUrl = databaseUrl;
    this.#log = log;
  }

  /** Whether this instance is the leader for the loop. Acquires the lock if it is free. */
  async holds(name: string): Promise<boolean> {
    if (this.#held.has(name)) return true;
    const asking = this.#asked.then(
      () => this.#tryToLead(name),
      () => this.#tryToLead(name),
    );
    this.#asked = asking;
    return asking;
  }

  async #tryToLead(name: string): Promise<boolean> {
    const client = await this.#connected();
    const { rows } = await client.query<{ locked: boolean }>('select pg_try_advisory_lock($1) as locked', [
      lockKey(name),
    ]);
    if (rows[0]?.locked !== true) return false;
    this.#held.add(name);
    this.#log.info({ reconciler: name }, `this instance is now the leader for ${name}`);
    return true;
  }

  async close(): Promise<void> {
    const client = this.#client;
    this.#client = null;
    this.#current = null;
    this.#held.clear();
    await (await client)?.end();
  }

  async #connected(): Promise<pg.Client> {
    this.#client ??= this.#connect();
    try {
      return await this.#client;
    } catch (error) {
      this.#client = null;
      throw error;
    }
  }

  async #connect(): Promise<pg.Client> {
    const client = new pg.Client({
      connectionString: this.#databaseUrl,
      application_name: 'hoodcloud leader',
      keepAlive: true,
    });
    this.#current = client;
    const lost = (error: Error) => {
      if (this.#current !== client) return;
      this.#current = null;
      this.#client = null;
      this.#held.clear();
      client.end().catch(() => undefined); // A half-open connection would keep the locks. Closing a dead one may fail.
      this.#log.warn({ err: error }, 'Postgres connection for leader election lost');
    };
    client.on('error', lost);
    client.on('end', () => lost(new Error('the connection was closed')));
    await client.connect();
    return client;
  }
}

/** A number for the advisory lock that only this loop uses. */
function lockKey(name: string): string {
  return createHash('sha256').update(`hoodcloud reconciler ${name}`).digest().readBigInt64BE(0).toString();
}
