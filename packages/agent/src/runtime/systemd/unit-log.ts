import { mkdirSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { nullOn } from '../../errors/agent-error.ts';
import { replaceFile } from '../../host/atomic-file.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { EXIT_LOG_LINES, errorLine } from '../service/error-line.ts';
import type { ManagerScope } from './manager-scope.ts';
import { call } from './systemctl.ts';
import type { UnitView } from './unit-properties.ts';

/** `crashed`: the unit exited by itself, with any status. `stopped`: someone stopped it, or it never ran. */
export type UnitExit = 'crashed' | 'stopped';

/** systemd's latest lifecycle message about a unit in the journal. */
export type UnitEvent = 'started' | 'stopped' | 'failed';

/** Results that systemd reaches on its own. It then stops the unit as it would for an operator. */
const OWN_RESULTS = ['start-limit-hit', 'watchdog', 'oom-kill'];

const TIMEOUT_MS = 20_000;
const EVENTS_READ = 200;
/** systemd's `MESSAGE_ID`s, from its message catalog. */
const EVENTS: Readonly<Record<string, UnitEvent>> = {
  '39f53479d3a045ac8e11786248231fbf': 'started',
  '9d1aaa27d60140bd96365438aad20286': 'stopped',
  d9b373ed55a64feb8242e02dbe79a49c: 'failed',
};
/** A start that a condition skipped, such as our hold, is logged with the ID of a start. */
const SKIPPED = /skipped/;

/** The journal of one unit since the agent last started it. */
export class UnitLog {
  readonly #unit: string;
  readonly #mark: string;
  readonly #stopMark: string;
  readonly #scope: ManagerScope;

  constructor(unit: string, scope: ManagerScope) {
    this.#unit = unit;
    this.#scope = scope;
    this.#mark = join(scope.bootDir, `${unit}.started`); // valid only for this boot
    this.#stopMark = join(scope.bootDir, `${unit}.stopped`);
  }

  /** Records an operator's stop, of which systemd keeps no trace if the unit was down already. */
  async markStop(): Promise<void> {
    mkdirSync(dirname(this.#stopMark), { recursive: true, mode: 0o755 });
    await replaceFile(this.#stopMark, String(process.hrtime.bigint() / 1000n));
  }

  /** @param time in microseconds since boot, by the monotonic clock that systemd and `hrtime` share; 0 if unknown */
  async wasStoppedAfter(time: number): Promise<boolean> {
    return time > 0 && Number(await readTextIfThere(this.#stopMark)) > time;
  }

  /** Records that the unit is about to start. The record survives a restart of the agent. */
  async markStart(): Promise<void> {
    // Synchronous, because the node is down and /run is in memory.
    mkdirSync(dirname(this.#mark), { recursive: true, mode: 0o755 });
    writeFileSync(this.#mark, '');
  }

  /**
   * Last lines since the latest start, of the program and of systemd about it, oldest first. A unit that the agent has
   * not started in this boot gives the lines of the run `invocationId`, or of all runs if that is empty.
   * @throws RuntimeError `journal_unreadable`
   */
  async tail(maxLines: number, invocationId: string): Promise<string[]> {
    const since = await this.#since();
    if (since !== null) return this.#read(maxLines, this.#ofUnit(true), since);
    // Without a filter, journalctl would answer with the lines of every service on the host.
    if (invocationId === '') return this.#read(maxLines, this.#ofUnit(true));
    const ofManager = this.#scope.user === null ? [] : ['+', `USER_INVOCATION_ID=${invocationId}`];
    return this.#read(maxLines, [`_SYSTEMD_INVOCATION_ID=${invocationId}`, ...ofManager]);
  }

  /** The log line since the latest start that best explains why the node exited; undefined when there is none. */
  async errorLine(): Promise<string | undefined> {
    const since = await this.#since();
    if (since === null) return undefined;
    return errorLine(await this.#read(EXIT_LOG_LINES, this.#ofUnit(false), since));
  }

  /** systemd's last lifecycle event for the unit in this boot; null when the journal has none. */
  async lastEvent(): Promise<UnitEvent | null> {
    const { user } = this.#scope;
    const unit = user === null ? [`UNIT=${this.#unit}`, '_PID=1'] : [`USER_UNIT=${this.#unit}`, `_UID=${user.uid}`];
    const ids = Object.keys(EVENTS).map((id) => `MESSAGE_ID=${id}`);
    const lines = await this.#read(EVENTS_READ, [
      '--output=json',
      '--output-fields=MESSAGE,MESSAGE_ID',
      ...unit,
      ...ids,
    ]);
    const entries: { MESSAGE: unknown; MESSAGE_ID: string; __MONOTONIC_TIMESTAMP: string }[] = lines.map((line) =>
      JSON.parse(line),
    );
    const last = entries.findLast(({ MESSAGE }) => !SKIPPED.test(String(MESSAGE)));
    if (last && (await this.wasStoppedAfter(Number(last.__MONOTONIC_TIMESTAMP)))) return 'stopped';
    return EVENTS[last?.MESSAGE_ID ?? ''] ?? null;
  }

  /** What the unit's processes wrote and, when wanted, what systemd wrote about it. */
  #ofUnit(managerToo: boolean): string[] {
    const { user } = this.#scope;
    const unit = this.#unit;
    if (user === null) return managerToo ? ['--unit', unit] : [`_SYSTEMD_UNIT=${unit}`];
    const own = [`_SYSTEMD_USER_UNIT=${unit}`, `_UID=${user.uid}`];
    return managerToo ? [...own, '+', `USER_UNIT=${unit}`, `_UID=${user.uid}`] : own;
  }

  async #read(maxLines: number, filter: readonly string[], since?: string): Promise<string[]> {
    // flush the last lines of a process that just died
    await call('journalctl', ['--sync'], AbortSignal.timeout(TIMEOUT_MS));
    const options = ['--no-pager', '--quiet', '--boot', '--output=cat', `--lines=${maxLines}`];
    if (since !== undefined) options.push(`--since=@${since}`);
    const called = await call('journalctl', [...options, ...filter], AbortSignal.timeout(TIMEOUT_MS));
    if (called.code !== 0) {
      const sentence = `the journal of ${this.#unit} cannot be read: ${called.stderr.trim()}`;
      throw new RuntimeError('journal_unreadable', sentence);
    }
    const lines = called.stdout.split('\n').slice(0, -1);
    // With --since, systemd 252 gives the first lines. If there are that many, the last ones are recent enough anyway.
    if (since !== undefined && lines.length >= maxLines) return this.#read(maxLines, filter);
    return lines.slice(-maxLines).filter((line) => line !== '');
  }

  /** Seconds since 1970, down to the microsecond. */
  async #since(): Promise<string | null> {
    const { mtimeNs } = (await stat(this.#mark, { bigint: true }).catch(nullOn('ENOENT'))) ?? {};
    if (mtimeNs === undefined) return null;
    return `${mtimeNs / 1_000_000_000n}.${String((mtimeNs / 1000n) % 1_000_000n).padStart(6, '0')}`;
  }
}

/**
 * Why a unit that is not running ended; null when its properties do not say. The exit status cannot tell: a node exits
 * with 0 at a halt height, and with 1 from a stop. The order of events can: a stop takes the unit out of `active`
 * before its main process exits, a crash after.
 */
export function exitOf({ activeState, result, jobQueued, times }: UnitView): UnitExit | null {
  if (activeState === 'deactivating') return jobQueued ? 'stopped' : 'crashed';
  const failed = activeState === 'failed';
  if (failed && OWN_RESULTS.includes(result)) return 'crashed';
  // systemd unloads an inactive unit that nothing refers to, such as a disabled one, and its times with it.
  if (times.ended === 0) return null;
  // `systemctl reset-failed` is how an operator says that a failed unit is to stay down.
  if (!failed && times.changed > times.ended) return 'stopped';
  // It ended while it was starting or waiting for a restart. Only a stop leaves such a unit `inactive`.
  if (times.leftActive < times.began) return failed ? null : 'stopped';
  if (times.mainExited < times.began) return null;
  return times.mainExited <= times.leftActive ? 'crashed' : 'stopped';
}

/** The same answer from the journal. An inactive unit whose last event is a failure was reset by an operator. */
export function exitByJournal({ activeState }: UnitView, last: UnitEvent | null): UnitExit {
  if (activeState === 'failed') return last === 'stopped' ? 'stopped' : 'crashed';
  return last === 'started' ? 'crashed' : 'stopped';
}
