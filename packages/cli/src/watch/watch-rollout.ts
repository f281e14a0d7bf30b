import { setTimeout as sleep } from 'node:timers/promises';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { EventView } from '@hoodcloud/contracts/http/events';
import type { RolloutNodeLogs, RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import type { RolloutDirection } from '@hoodcloud/domain/state/rollout-status';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { CommandIo } from '../command/command-io.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { unlessAway } from './outage.ts';
import { followEvents } from './print-events.ts';
import { afterCheckText, costText, outcomeOf, type WatchEnd } from './rollout-outcome.ts';
import { RolloutReader } from './rollout-reader.ts';
import { LinesView, ObjectsView, type RolloutWatchView } from './rollout-views.ts';

const POLL_INTERVAL_MS = 1000;
/** Events that repeat what the live view, the progress lines or other node events show. */
const SHOWN_OTHERWISE: ReadonlySet<EventView['kind']> = new Set(['rollout_progress', 'node_state_changed']);
/** The relay publishes the last events shortly after the rollout has finished. */
const LAST_EVENTS_MS = 1500;
/** How long nodes may take to report new blocks once a halted chain continues. */
const AFTER_HALT_MS = 60_000;

interface WatchOptions {
  readonly timeoutMs?: number | undefined;
  /** The last event that the operator need not see again. */
  readonly since?: EventView | undefined;
  /** What counts as a success. The default is the upgrade. */
  readonly wanted?: RolloutDirection;
}

/**
 * Shows a rollout until it finishes, needs an operator or `timeoutMs` expires: full screen on a terminal, otherwise as
 * lines or objects. Quitting does not affect the rollout.
 */
export async function watchRollout(io: CommandIo, id: string, options: WatchOptions): Promise<ExitCode> {
  return new RolloutWatch(io, id, options).run(options.timeoutMs);
}

class RolloutWatch {
  readonly #io: CommandIo;
  readonly #id: string;
  readonly #since: EventView | undefined;
  readonly #wanted: RolloutDirection;
  readonly #reader: RolloutReader;
  readonly #ending = new AbortController();
  readonly #leaving = new AbortController();
  readonly #logsShown = new Set<string>();
  #haltSeenAt = Number.NEGATIVE_INFINITY;

  constructor(io: CommandIo, id: string, { since, wanted = 'upgrade' }: WatchOptions) {
    this.#wanted = wanted;
    this.#since = since;
    this.#io = io;
    this.#id = id;
    this.#reader = new RolloutReader(io.api, id);
  }

  async run(timeoutMs: number | undefined): Promise<ExitCode> {
    const left = AbortSignal.any([this.#leaving.signal, this.#io.context.interrupted]);
    const { view, close } = await this.#open();
    try {
      const events = this.#showEvents(view, AbortSignal.any([this.#ending.signal, left]));
      // A refused event stream ends the watch; one that ends by itself does not.
      const refused = events.then(() => new Promise<never>(() => undefined));
      const end = await Promise.race([this.#untilEnd(view, timeoutMs, left), refused]);
      this.#ending.abort();
      await events;
      view.end(end);
      return end.exitCode;
    } finally {
      this.#ending.abort();
      this.#leaving.abort();
      close(); // always restore the terminal
    }
  }

  /** Picks the view that suits stdout. The full-screen code is loaded only when it is needed. */
  async #open(): Promise<{ view: RolloutWatchView; close: () => void }> {
    const { terminal, format } = this.#io;
    if (terminal === null) {
      const view = format === 'table' ? new LinesView(this.#io) : new ObjectsView(this.#io);
      return { view, close: () => undefined };
    }
    const { ScreenView } = await import('./screen-view.tsx');
    const view = new ScreenView(this.#io, terminal, this.#reader, () => this.#leaving.abort());
    return { view, close: () => view.close() };
  }

  async #untilEnd(view: RolloutWatchView, timeoutMs: number | undefined, left: AbortSignal): Promise<WatchEnd> {
    const deadline = timeoutMs === undefined ? Number.POSITIVE_INFINITY : Date.now() + timeoutMs;
    try {
      for (;;) {
        const end = await this.#look(view);
        if (end) {
          await sleep(LAST_EVENTS_MS, undefined, { signal: left });
          // Missed blocks are counted just after an attempt has ended.
          const last = end.cost ? await this.#read(view, () => this.#reader.look()) : null;
          return last ? { ...end, cost: costText(last.nodes) } : end;
        }
        if (Date.now() >= deadline) return this.#timedOut(timeoutMs ?? 0);
        await sleep(Math.min(POLL_INTERVAL_MS, deadline - Date.now()), undefined, { signal: left });
      }
    } catch (error) {
      if (left.aborted) return this.#left();
      throw error;
    }
  }

  /** Polls once and shows the logs of newly failed nodes. Returns the outcome if there is one. */
  async #look(view: RolloutWatchView): Promise<WatchEnd | null> {
    const seen = await this.#read(view, () => this.#reader.look());
    if (!seen) return null;
    view.look(seen);
    await this.#read(view, () => this.#showLogs(view, seen.nodes));
    if (this.#waitsForChain(seen.rollout)) return null;
    const outcome = outcomeOf(seen.rollout, this.#wanted, seen.nodes);
    const after = seen.rollout.status === 'completed' ? afterCheckText(seen.nodes, this.#io.context.now()) : '';
    return outcome && { ...outcome, sentence: outcome.sentence + after, cost: costText(seen.nodes) };
  }

  /** No check can pass while the chain is halted for its fork, nor until the node has been observed afterwards. */
  #waitsForChain({ fork, status_reason, health_wait_ms }: RolloutDetail): boolean {
    if (fork?.phase === 'halted') this.#haltSeenAt = Date.now();
    const isTooEarly = Date.now() < this.#haltSeenAt + health_wait_ms + AFTER_HALT_MS;
    return isTooEarly && status_reason?.code === 'health_check_stalled';
  }

  #read<T>(view: RolloutWatchView, poll: () => Promise<T>): Promise<T | null> {
    return unlessAway(this.#io, poll, (sentence) => view.trouble(sentence));
  }

  async #showLogs(view: RolloutWatchView, nodes: readonly RolloutNodeView[]): Promise<void> {
    for (const node of nodes.filter(({ status }) => status === 'failed' || status === 'rolled_back')) {
      const attempt = `${node.node_id}/${node.attempt_count}`;
      const isOld = this.#since && node.ended_at && node.ended_at <= this.#since.occurred_at;
      if (isOld || this.#logsShown.has(attempt)) continue;
      const logs = await this.#io.api.get<RolloutNodeLogs>(PATHS.rolloutNodeLogs(this.#id, node.node_id));
      this.#logsShown.add(attempt);
      if (logs.lines.length > 0) view.logs(logs);
    }
  }

  async #showEvents(view: RolloutWatchView, signal: AbortSignal): Promise<void> {
    for await (const event of followEvents(this.#io.api, PATHS.rolloutEvents(this.#id), signal)) {
      if (event.node_id !== null) this.#reader.changed(event.node_id);
      if (!SHOWN_OTHERWISE.has(event.kind) && event.seq > (this.#since?.seq ?? -1)) view.event(event);
    }
  }

  #timedOut(timeoutMs: number): WatchEnd {
    const sentence = `Timed out after ${renderDuration(timeoutMs)}; the rollout continues on the server.`;
    return { exitCode: EXIT.timedOut, sentence, next: null };
  }

  #left(): WatchEnd {
    const again = `hoodctl rollout status ${this.#id} --watch`;
    return {
      exitCode: EXIT.left,
      sentence: 'Stopped watching; the rollout continues on the server.',
      next: `${again}   (to watch again)`,
    };
  }
}
