import { UNREPORTED_BLOCKS } from '@hoodcloud/domain/fork/fork-position';
import { readPlanFile } from '../../runtime/service/plan-file.ts';
import type { Component } from '../executor/action.ts';
import { type HaltMessage, isBacked, readHaltMessage } from './halt-message.ts';
import { readStoredHeight, recallHeights } from './recalled-heights.ts';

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
  component: Pick<Component, 'runtime' | 'dataDir' | 'binaryName'>,
  now: () => number = Date.now,
): (height: number | null) => Promise<HaltNotice | null> {
  const { runtime, dataDir } = component;
  const log = new HaltLog(runtime);
  let lastHeight: number | null = null;
  const isBelieved = async (message: HaltMessage, answers: boolean): Promise<boolean> => {
    const status = answers ? null : await runtime.status();
    const hasExited = status !== null && (status.state !== 'running' || status.crashed === true);
    const recalled = answers ? null : await recallHeights(component);
    return isBacked(message, { height: lastHeight, hasExited, unseenBlocks: UNREPORTED_BLOCKS, recalled });
  };
  return async (reported) => {
    const height = reported || null; // A gauge is 0 until the first block after a start.
    const isHeightUnchanged = height === null || height === lastHeight;
    lastHeight = height ?? lastHeight;
    if (!isHeightUnchanged) log.forget();
    const message = isHeightUnchanged ? await log.search(now()) : null;
    // An unreadable file must not fail the heartbeat.
    const plan = await readPlanFile(dataDir).catch(() => null);
    // The log wins: the file of the previous fork stays on disk, and that of the next one may be there already.
    if (message !== null && (await isBelieved(message, height !== null))) {
      return { height: message.height, planName: message.planName };
    }
    return plan === null || plan.height === 0 ? null : { height: plan.height, planName: plan.name };
  };
}

/** Whether a node may have halted at this height: its log or plan file says so, and its block store does not deny it. */
export async function mayHaveHalted({ runtime, dataDir }: Component, height: number): Promise<boolean> {
  const notice = (await new HaltLog(runtime).search(Date.now())) ?? (await readPlanFile(dataDir).catch(() => null));
  return notice?.height === height && ((await readStoredHeight(dataDir)) ?? height) >= height - 1;
}
