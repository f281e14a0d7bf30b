import { readPlanFile } from '../../runtime/cosmovisor/plan-file.ts';
import type { Component } from '../executor/component.ts';
import { type HaltMessage, readHaltMessage } from './halt-message.ts';

const SHORTEST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 30_000;

/** The fork that a node says it stops for. */
export interface HaltNotice {
  readonly height: number;
  /** Empty for a halt height. */
  readonly planName: string;
}

/** Searches the log of a node that makes no progress, less and less often the longer that lasts. */
export class HaltLog {
  readonly #runtime: Component['runtime'];
  #found: HaltMessage | null = null;
  #firstReadAtMs: number | null = null;
  #nextReadAtMs = 0;

  constructor(runtime: Component['runtime']) {
    this.#runtime = runtime;
  }

  /** The node made progress, so what it logged before no longer describes it. */
  forget(): void {
    this.#found = null;
    this.#firstReadAtMs = null;
    this.#nextReadAtMs = 0;
  }

  /** A message that was found is kept when later lines push it out of the tail. */
  async search(nowMs: number): Promise<HaltMessage | null> {
    if (nowMs < this.#nextReadAtMs) return this.#found;
    this.#firstReadAtMs ??= nowMs;
    const pauseMs = (nowMs - this.#firstReadAtMs) / 4;
    this.#nextReadAtMs = nowMs + Math.min(LONGEST_PAUSE_MS, Math.max(SHORTEST_PAUSE_MS, pauseMs));
    // An unreadable log is one source of evidence less; the plan file and the height must still be evaluated.
    this.#found = (await readHaltMessage(this.#runtime).catch(() => null)) ?? this.#found;
    return this.#found;
  }
}

/**
 * Creates the function that reads a component's halt notice for heartbeats. It reads the log only while the node is
 * stalled or down.
 */
export function haltNoticeReader(
  { runtime, dataDir }: Pick<Component, 'runtime' | 'dataDir'>,
  now: () => number = Date.now,
): (isHeightUnchanged: boolean) => Promise<HaltNotice | null> {
  const log = new HaltLog(runtime);
  return async (isHeightUnchanged) => {
    if (!isHeightUnchanged) log.forget();
    const message = isHeightUnchanged ? await log.search(now()) : null;
    // An unreadable file must not fail the heartbeat.
    const plan = await readPlanFile(dataDir).catch(() => null);
    // The log wins: the file of the previous fork stays on disk, and that of the next one may be there already.
    if (message !== null) return { height: message.height, planName: message.planName };
    return plan === null || plan.height === 0 ? null : { height: plan.height, planName: plan.name };
  };
}
