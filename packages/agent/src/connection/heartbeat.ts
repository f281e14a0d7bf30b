import { existsSync } from 'node:fs';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampNow } from '@bufbuild/protobuf/wkt';
import type { ComponentReportSchema, HeartbeatSchema, Welcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from 'pino';
import { pause, untilTick } from '../host/timers.ts';
import { type ProbeRequest, type ReportedComponent, reportOn, reportOnTrouble } from './component-report.ts';

/** Used when the gateway gives none. */
const DEFAULT_INTERVAL_MS = 10_000;
/** The pause after an early heartbeat. It doubles each time, up to the session's interval. */
const FIRST_PAUSE_MS = 250;
/** A rollout must learn of a crash before it starts its next node, which a whole interval would be too late for. */
const EXIT_POLL_MS = 1_000;

export interface HeartbeatOptions {
  readonly components: readonly ReportedComponent[];
  readonly configPathsOf: (binaryName: string) => readonly string[];
  readonly hostChangesOf?: (binaryName: string) => string[];
  readonly log: Logger;
}

/** Probes the components and sends a heartbeat at the session's interval. */
export class Heartbeat {
  readonly #options: HeartbeatOptions;
  #session: AbortController | null = null;
  /** Cuts the current pause short, to send a heartbeat now or to end the session. */
  #hurry: AbortController = new AbortController();
  #pauseMs = Number.POSITIVE_INFINITY;
  #wanted: ReadonlyMap<string, ProbeRequest> = new Map();
  readonly #lastHeights = new Map<string, number | null>();

  constructor(options: HeartbeatOptions) {
    this.#options = options;
  }

  /** The current state of every component, for the hello and for each heartbeat. */
  async reports(): Promise<MessageInitShape<typeof ComponentReportSchema>[]> {
    return Promise.all(this.#options.components.map((component) => this.#report(component)));
  }

  /** Sends heartbeats until `end()`. The first goes out immediately, so that a new session has the node's state. */
  begin(welcome: Welcome, send: (heartbeat: MessageInitShape<typeof HeartbeatSchema>) => void): void {
    this.end();
    this.#wanted = new Map(welcome.metricsWanted.map((wanted) => [wanted.binaryName, wanted]));
    const session = new AbortController();
    this.#session = session;
    const intervalMs = welcome.heartbeatIntervalMs || DEFAULT_INTERVAL_MS;
    void this.#beat(intervalMs, session.signal, send);
  }

  /**
   * Sends a heartbeat now, and then at growing intervals until the normal one is reached. Call it after a component
   * changes, so that the health check does not wait a full interval for readings.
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
      if (hurry.signal.aborted) continue; // a slow probe may have read the previous version
      send({ sentAt: timestampNow(), components });
      const pauseMs = Math.min(intervalMs, this.#pauseMs);
      this.#pauseMs *= 2;
      const rest = Math.max(Math.min(intervalMs / 10, FIRST_PAUSE_MS), pauseMs - (performance.now() - began));
      const alive = components.flatMap(({ mainPid }) => (mainPid ? `/proc/${mainPid}` : [])).filter(existsSync);
      const poll = (): void => {
        if (alive.every(existsSync)) exits = setTimeout(poll, untilTick(EXIT_POLL_MS));
        else hurry.abort();
      };
      let exits = setTimeout(poll, untilTick(EXIT_POLL_MS));
      await pause(rest, hurry.signal);
      clearTimeout(exits);
    }
  }

  async #report(component: ReportedComponent): Promise<MessageInitShape<typeof ComponentReportSchema>> {
    const { binaryName } = component;
    const hostChanges = this.#options.hostChangesOf?.(binaryName) ?? [];
    try {
      const configPaths = this.#options.configPathsOf(binaryName);
      const lastHeight = this.#lastHeights.get(binaryName) ?? null;
      const { report, height, keyTrouble } = await reportOn(
        component,
        configPaths,
        lastHeight,
        this.#wanted.get(binaryName),
      );
      this.#lastHeights.set(binaryName, height);
      void keyTrouble?.then((trouble) => {
        if (trouble) this.#options.log.warn({ component: binaryName }, `could not read its keys: ${trouble.message}`);
      });
      return { ...report, hostChanges };
    } catch (error) {
      this.#options.log.warn({ err: error, component: binaryName }, 'could not read the status of a component');
      return { ...reportOnTrouble(component, error), hostChanges };
    }
  }
}
