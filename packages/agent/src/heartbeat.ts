import { setTimeout as sleep } from 'node:timers/promises';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampNow } from '@bufbuild/protobuf/wkt';
import type { ComponentReportSchema, HeartbeatSchema, Welcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from 'pino';
import { type ProbeRequest, type ReportedComponent, reportOn, reportOnTrouble } from './component-report.ts';

/** Used when the gateway gives none. */
const DEFAULT_INTERVAL_MS = 10_000;
/** Pause after a beat that was asked for; each one after it is twice as long, up to the session's interval. */
const FIRST_PAUSE_MS = 250;

export interface HeartbeatOptions {
  readonly components: readonly ReportedComponent[];
  readonly configPathsOf: (binaryName: string) => readonly string[];
  readonly log: Logger;
}

/** Measures the components, at the session's interval, and has the report sent. */
export class Heartbeat {
  readonly #options: HeartbeatOptions;
  #session: AbortController | null = null;
  /** Ends the pause before the next beat, for a beat at once or for good. */
  #hurry: AbortController = new AbortController();
  #pauseMs = Number.POSITIVE_INFINITY;
  #wanted: ReadonlyMap<string, ProbeRequest> = new Map();

  constructor(options: HeartbeatOptions) {
    this.#options = options;
  }

  /** Every component as it is now; for the hello and for each beat. */
  async reports(): Promise<MessageInitShape<typeof ComponentReportSchema>[]> {
    return Promise.all(this.#options.components.map((component) => this.#report(component)));
  }

  /** Beats for a session until `end()`; the first time at once, so that a new session knows its node. */
  begin(welcome: Welcome, send: (heartbeat: MessageInitShape<typeof HeartbeatSchema>) => void): void {
    this.end();
    this.#wanted = new Map(welcome.metricsWanted.map((wanted) => [wanted.binaryName, wanted]));
    const session = new AbortController();
    this.#session = session;
    const intervalMs = welcome.heartbeatIntervalMs || DEFAULT_INTERVAL_MS;
    void this.#beat(intervalMs, session.signal, send);
  }

  /**
   * A component was changed: what runs now is measured and told at once, and a few times more until the pauses are as long as
   * the interval again. A proof of health waits for such readings, not for the interval's end.
   */
  hasten(): void {
    this.#pauseMs = FIRST_PAUSE_MS;
    this.#hurry.abort();
  }

  end(): void {
    this.#session?.abort();
    this.#session = null;
    this.#wanted = new Map(); // the next hello must not wait for a slow probe
    this.#hurry.abort();
  }

  async #beat(
    intervalMs: number,
    signal: AbortSignal,
    send: (heartbeat: MessageInitShape<typeof HeartbeatSchema>) => void,
  ): Promise<void> {
    while (!signal.aborted) {
      const began = performance.now();
      const hurry = new AbortController();
      this.#hurry = hurry;
      const components = await this.reports();
      if (signal.aborted) return;
      if (hurry.signal.aborted) continue; // a slow probe may have been answered by the version before
      send({ sentAt: timestampNow(), components });
      const pauseMs = Math.min(intervalMs, this.#pauseMs);
      this.#pauseMs *= 2;
      const rest = Math.max(Math.min(intervalMs / 10, FIRST_PAUSE_MS), pauseMs - (performance.now() - began));
      await sleep(rest, undefined, { signal: hurry.signal }).catch(() => undefined); // only the signal ends it early
    }
  }

  async #report(component: ReportedComponent): Promise<MessageInitShape<typeof ComponentReportSchema>> {
    const { binaryName } = component;
    try {
      return await reportOn(component, this.#wanted.get(binaryName), this.#options.configPathsOf(binaryName));
    } catch (error) {
      this.#options.log.warn({ err: error, component: binaryName }, 'a component could not be looked at');
      return reportOnTrouble(component, error);
    }
  }
}
