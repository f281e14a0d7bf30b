import { setTimeout as sleep } from 'node:timers/promises';
import { isAlive, type ProcessIdentity, sendSignal } from '../../host/process-table.ts';
import { endedOrAborted, pause } from '../../host/timers.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { UnitView } from './unit-properties.ts';
import { type StatusSample, UnitStatusReader } from './unit-status.ts';

const POLL_MS = 50;
/** Poll interval while the stop job is awaited, since its end may never be reported. */
const BESIDE_CLIENT_MS = 1_000;
/** How long systemd may take to receive a stop request on a busy host. */
const COMMAND_ACCEPTED_MS = 30_000;

/** Stops one unit and waits until all its processes have exited. Never kills. */
export class UnitControl extends UnitStatusReader {
  /** @throws RuntimeError `stop_overrun` when the signal aborts first; the stop then continues */
  async stop({ view, processes }: StatusSample, signal: AbortSignal): Promise<void> {
    // The stop is always requested, and is not cancelled when the timeout expires.
    const stopping = this.#untilStopped(view.controlGroup, processes);
    try {
      await endedOrAborted(stopping, signal);
    } catch (error) {
      if (!signal.aborted) throw error;
      await this.#untilAsked();
      const sentence = `${this.unit} has not stopped within its timeout; it is not killed and continues to shut down`;
      throw new RuntimeError('stop_overrun', sentence, { cause: error });
    }
  }

  /** @param known processes that must be gone besides those of the unit */
  async untilGone(known: readonly ProcessIdentity[], signal: AbortSignal, pollMs = POLL_MS): Promise<void> {
    const asked = new Set<number>();
    for (;;) {
      const { view, state, processes } = await this.look();
      const alive = await Promise.all(known.map(isAlive));
      if (state === 'stopped' && processes.length === 0 && !alive.includes(true)) return;
      signal.throwIfAborted();
      askLeftBehind(view, processes, asked);
      await pause(pollMs, signal); // the next iteration throws
    }
  }

  /** Waits for the stop job, and also polls the unit in case its end is never reported. */
  async #untilStopped(controlGroup: string, processes: readonly ProcessIdentity[]): Promise<void> {
    const client = new AbortController();
    const ended = new AbortController();
    const asked = this.systemctl.run('stop', this.unit, client.signal).then(({ code, stderr }) => {
      if (code !== 0) throw new RuntimeError('stop_failed', `systemctl stop ${this.unit} failed: ${stderr.trim()}`);
    });
    const seen = sleep(BESIDE_CLIENT_MS, undefined, { signal: ended.signal }).then(() =>
      this.untilGone(processes, ended.signal, BESIDE_CLIENT_MS),
    );
    try {
      await Promise.race([asked, seen.catch(() => asked)]);
    } finally {
      ended.abort();
      client.abort();
    }
    if (!(await this.#haveEnded(controlGroup, processes))) {
      await this.untilGone(processes, new AbortController().signal);
    }
  }

  /** The timeout may expire before systemd gets the request. The unit must be stopping when an overrun is reported. */
  async #untilAsked(): Promise<void> {
    const patience = AbortSignal.timeout(COMMAND_ACCEPTED_MS);
    while ((await this.look()).state === 'running' && !patience.aborted) await sleep(POLL_MS);
  }

  /**
   * After a successful stop job the unit is down, so only its processes need checking. This saves the downtime of a
   * query.
   */
  async #haveEnded(controlGroup: string, known: readonly ProcessIdentity[]): Promise<boolean> {
    const left = await this.processesOf(controlGroup, null);
    return left.length === 0 && !(await Promise.all(known.map(isAlive))).includes(true);
  }
}

/**
 * Under `KillMode=mixed` systemd signals only the main process and would then kill the others, which the guard
 * prevents. So once the main process has exited, this sends the stop signal to each of the others, once.
 */
function askLeftBehind(
  { activeState, killMode, killSignal }: UnitView,
  left: readonly ProcessIdentity[],
  asked: Set<number>,
) {
  if (killMode !== 'mixed' || !['inactive', 'failed'].includes(activeState)) return;
  for (const { pid } of left) {
    if (asked.has(pid)) continue;
    asked.add(pid);
    sendSignal(pid, killSignal);
  }
}
