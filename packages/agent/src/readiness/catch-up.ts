import type { MetricsWanted, SyncVerdict } from '@hoodcloud/contracts/wire/agent-v1';
import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { heightOf } from '@hoodcloud/domain/health/series-selector';
import { judgePace } from '@hoodcloud/domain/node/rotation';
import { selectSamples } from '../probes/component-probes.ts';
import type { Component } from '../upgrade/executor/action.ts';

/** The chain's height is a heartbeat old, so a verdict counts only once the next heartbeat repeats it. */
const STEADY_MS = 4_000;
/** After this time without a verdict, the host judges by itself. */
const SILENCE_MS = 30_000;

/** Whether one set of the node's processes has caught up with the chain. A restart needs a new one. */
export class CatchUp {
  readonly processes: string;
  /** Null once it has. */
  whyNot: string | null;
  readonly #now: () => number;
  #heardAt: number;
  #wasBehind = false;
  /** Since when the verdicts have contradicted `whyNot`. */
  #doubtedSince: number | null = null;
  #firstReading: { readonly height: number; readonly at: number } | null = null;

  constructor(processes: string, hasCaughtUp: boolean, now: () => number) {
    this.processes = processes;
    this.whyNot = hasCaughtUp ? null : 'starting';
    this.#now = now;
    this.#heardAt = now();
  }

  hear({ processes, reason, behind }: SyncVerdict): void {
    if (processes !== this.processes) return;
    this.#heardAt = this.#now();
    this.#wasBehind = behind;
    this.#firstReading = null;
    if (this.whyNot !== null && reason !== '') this.whyNot = reason;
    const contradicts = this.whyNot === null ? behind : reason === '';
    this.#doubtedSince = contradicts ? (this.#doubtedSince ?? this.#heardAt) : null;
    if (this.#doubtedSince === null || this.#heardAt - this.#doubtedSince < STEADY_MS) return;
    this.whyNot = reason || null;
    this.#doubtedSince = null;
  }

  /** Lets a node in while the control plane is silent. It never takes one out, as it cannot tell a stall from a halt. */
  async judgeAlone(
    components: readonly Component[],
    wanted: readonly MetricsWanted[],
    blockIntervalMs: number,
  ): Promise<void> {
    if (!this.#isAlone()) return;
    const height = await readHeight(components, wanted);
    if (!this.#isAlone()) return;
    if (height === null) {
      this.whyNot = 'not answering';
      this.#firstReading = null;
      return;
    }
    const at = this.#now();
    this.#firstReading ??= { height, at };
    const first = this.#firstReading;
    const pace = judgePace({ blocks: height - first.height, elapsedMs: at - first.at, blockIntervalMs });
    if (pace === 'too_early') return;
    this.#firstReading = { height, at };
    if (pace === 'syncing') this.whyNot = 'syncing';
    else if (pace === 'following' || !this.#wasBehind) this.whyNot = null;
  }

  #isAlone(): boolean {
    return this.whyNot !== null && this.#now() - this.#heardAt >= SILENCE_MS;
  }
}

/** Null if a probe fails, and 0 if the node has no height. */
async function readHeight(components: readonly Component[], wanted: readonly MetricsWanted[]): Promise<number | null> {
  let height = 0;
  for (const { binaryName, probes } of components) {
    const asked = wanted.find((one) => one.binaryName === binaryName);
    if (asked === undefined || probes === undefined) continue;
    const { samples, error } = await probes.read(asked);
    if (error !== '' && error !== NO_PROBE) return null;
    height = Math.max(height, heightOf(selectSamples(samples, asked.heightMetric)) ?? 0);
  }
  return height;
}
