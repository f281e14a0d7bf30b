import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { behindFence } from '../db/fence.ts';
import { Notifications } from '../db/notifications.ts';
import type { Logger, Reconciler } from '../feature/feature.ts';
import { Leadership } from '../leadership/leadership.ts';
import type { LeaseTimes } from '../leadership/lease-store.ts';
import { countReconcilerRun } from '../telemetry/reconciler-metrics.ts';

const ERROR_BACKOFF = { firstMs: 500, capMs: 30_000 };

export interface ReconcilerRunnerOptions {
  readonly databaseUrl: string;
  /** For LISTEN, if `databaseUrl` is a pooler. */
  readonly directUrl?: string | null;
  readonly leaseTimes?: LeaseTimes;
  readonly log: Logger;
  readonly reconcilers: readonly Reconciler[];
}

/**
 * Runs reconciler loops until stopped. A `leader` loop runs on one instance at a time, the holder of its lease, and its
 * writes fail once another instance holds it. Errors are logged, counted and retried with backoff, and never stop a loop.
 */
export class ReconcilerRunner {
  readonly #options: ReconcilerRunnerOptions;
  readonly #loops: Loop[];
  readonly #leadership: Leadership;
  #notifications: Notifications | undefined;
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: ReconcilerRunnerOptions) {
    this.#options = options;
    this.#leadership = new Leadership({
      databaseUrl: options.databaseUrl,
      log: options.log,
      names: [...new Set(options.reconcilers.filter(({ runs }) => runs !== 'shared').map(({ name }) => name))],
      times: options.leaseTimes,
      onElected: (name) => {
        for (const loop of this.#loops) if (loop.reconciler.name === name) loop.wake();
      },
    });
    this.#loops = options.reconcilers.map((reconciler) => new Loop(reconciler, options.log, this.#leadership));
  }

  async start(): Promise<void> {
    const { databaseUrl, directUrl, log } = this.#options;
    this.#notifications = await Notifications.open(directUrl ?? databaseUrl, (error) =>
      log.warn({ err: error }, 'Postgres LISTEN connection lost; reconnecting'),
    );
    for (const loop of this.#loops) {
      const { wokenBy } = loop.reconciler;
      if (wokenBy) await this.#notifications.listen(wokenBy, () => loop.wake());
    }
    this.#leadership.start();
    this.#running = Promise.all(this.#loops.map((loop) => loop.run()));
  }

  /** Waits for the current runs to finish, then releases the leadership. */
  async stop(): Promise<void> {
    for (const loop of this.#loops) loop.stop();
    await this.#running;
    await this.#notifications?.close();
    await this.#leadership.stop();
  }
}

class Loop {
  readonly reconciler: Reconciler;
  readonly #log: Logger;
  readonly #leadership: Leadership;
  readonly #lease: string;
  /** By name. A child stays here until its last run has ended, so that a name never runs twice. */
  readonly #children = new Map<string, { loop: Loop; ended: Promise<unknown> }>();
  #stopped = false;
  #woken = false;
  #wakeUp: (() => void) | undefined;
  #failures = 0;

  constructor(reconciler: Reconciler, log: Logger, leadership: Leadership, lease = reconciler.name) {
    this.#lease = lease;
    this.reconciler = reconciler;
    this.#log = log;
    this.#leadership = leadership;
  }

  wake(): void {
    for (const { loop } of this.#children.values()) loop.wake();
    this.#woken = true;
    this.#wakeUp?.();
  }

  stop(): void {
    this.#stopped = true;
    this.reconciler.abort?.();
    this.#wakeUp?.();
  }

  async run(): Promise<void> {
    while (!this.#stopped) {
      this.#woken = false;
      const pauseMs = await this.#runOnce();
      const { restMs = 0 } = this.reconciler;
      if (restMs > 0) await this.#sleep(restMs, { evenIfWoken: true });
      if (pauseMs > 0 && !this.#woken) await this.#sleep(pauseMs);
    }
    this.#keepChildren([]);
    await Promise.all([...this.#children.values()].map(({ ended }) => ended));
  }

  #keepChildren(wanted: readonly Reconciler[]): void {
    for (const [name, { loop }] of this.#children) if (!wanted.some((child) => child.name === name)) loop.stop();
    for (const child of wanted.filter(({ name }) => !this.#children.has(name))) {
      const loop = new Loop(child, this.#log, this.#leadership, this.#lease);
      this.#children.set(child.name, { loop, ended: loop.run().then(() => this.#children.delete(child.name)) });
    }
  }

  /** @returns how long to sleep unless woken; 0 runs again at once */
  async #runOnce(): Promise<number> {
    const { name, runs } = this.reconciler;
    const started = Date.now();
    const fence = this.#leadership.fenceOf(this.#lease);
    if (runs !== 'shared' && !fence) return this.reconciler.intervalMs;
    const run = (): Promise<number> => this.reconciler.run(new Date());
    try {
      const did = await (fence ? behindFence(fence, run) : run());
      this.#failures = 0;
      this.#leadership.noteSuccess(name);
      this.#keepChildren(this.reconciler.children?.() ?? []);
      countReconcilerRun(name, 'ok', did, Date.now() - started);
      if (did === 0) return this.reconciler.intervalMs;
      this.#log.info({ reconciler: name, did, ms: Date.now() - started }, `${name} processed ${did}`);
      return 0;
    } catch (error) {
      if (fence?.signal.aborted) return 0; // The run was interrupted, and the next leader repeats it.
      if (this.#stopped && this.reconciler.abort) return 0;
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
