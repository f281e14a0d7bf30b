import { setTimeout as sleep } from 'node:timers/promises';
import { schedulerTimes } from '../../host/process-table.ts';
import { type CallAs, type Called, callProgram } from '../../host/run-command.ts';
import { oneAtATime, withTimeout } from '../../host/timers.ts';
import { callTimeoutMs, trackStep } from '../../host/work-progress.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { systemUser } from '../service/service-identity.ts';
import { BatchedQueries } from './batched-queries.ts';
import { ManagerBus } from './bus/manager-bus.ts';
import { MACHINE_SCOPE, type ManagerScope, runtimeDirOf, userScope } from './manager-scope.ts';
import { unitFilesNow } from './unit-files.ts';
import { parseUnit, UNIT_PROPERTIES, type UnitView, unitViewOf } from './unit-properties.ts';
import { parseSettings, UNIT_SETTINGS, type UnitSettings } from './unit-settings.ts';
import { readProperties } from './unit-values.ts';

const SHOW_TIMEOUT_MS = 30_000;
const RELOAD_TIMEOUT_MS = 60_000;
/** Timeout for queuing a job. systemd responds late during a reload. */
const COMMAND_TIMEOUT_MS = 5_000;
const COMMAND_RETRY_MS = 200;
const WHOLE_UNIT = [...new Set([...UNIT_PROPERTIES, ...UNIT_SETTINGS])];
const SUCCESS: Called = { code: 0, stdout: '', stderr: '' };
/** What `systemctl` says while systemd restarts or the host shuts down. */
const AWAY =
  /Failed to connect to .*bus|Transport endpoint|Connection reset by peer|disconnected from message bus|Transaction .* is destructive/;

type JobMode = 'replace' | 'ignore-dependencies';

/**
 * Controls the system instance or a user instance of systemd. All units of that instance share one object, which
 * serializes starts and daemon-reloads: systemd has been seen to hang a start that overlaps a reload, and to lose the
 * reply to its client. For the same reason a start is only queued, and its result is polled.
 *
 * What happens at each heartbeat or from a stop to the start goes over D-Bus, because running `systemctl` takes 5 to 10 ms.
 * `systemctl` does the rest. It also takes over when there is no connection, and repeats a request that systemd refused,
 * so that operators get the error that they know.
 */
export class Systemctl {
  readonly scope: ManagerScope;
  readonly #bus: ManagerBus | null;
  readonly #users = new Map<string, Systemctl>();
  readonly #looks = new BatchedQueries((units) => this.#callShow(units, UNIT_PROPERTIES));
  readonly #inTurn = oneAtATime();
  /** Fingerprint of the unit files at our last daemon-reload. */
  #read: string | null = null;

  constructor(scope: ManagerScope = MACHINE_SCOPE) {
    this.scope = scope;
    this.#bus = scope.busSocket === null ? null : new ManagerBus(scope.busSocket);
  }

  /**
   * The cached instance for a user, given by name or uid. Returns this instance for null.
   * @throws AgentError `unknown_user`
   */
  forUser(user: string | null): Systemctl {
    if (user === null) return this;
    const account = systemUser(user);
    const known = this.#users.get(account.name) ?? new Systemctl(userScope(account));
    this.#users.set(account.name, known);
    return known;
  }

  /**
   * Reads a unit's state. A missing unit has the `loadState` `not-found`.
   * @throws RuntimeError `systemd_unreachable`
   */
  async show(unit: string): Promise<UnitView> {
    const answer = await this.#inShowTime(async (signal) => this.#bus?.properties(unit, UNIT_PROPERTIES, signal));
    if (typeof answer === 'object') return unitViewOf(answer.value);
    return parseUnit(this.#answerOf(await this.#looks.of(unit)));
  }

  /** Reads a unit's state and settings at one moment. For a message, take durations and commands from `settings`. */
  async showWhole(unit: string): Promise<{ view: UnitView; settings: UnitSettings }> {
    const answer = await this.#inShowTime(async (signal) => this.#bus?.properties(unit, WHOLE_UNIT, signal));
    const values = typeof answer === 'object' ? answer.value : readProperties(await this.#ask([unit], WHOLE_UNIT));
    return { view: unitViewOf(values), settings: parseSettings(values) };
  }

  /** The settings and dependencies of units, in the order of the names. */
  async settings(units: readonly string[]): Promise<UnitSettings[]> {
    if (units.length === 0) return [];
    const answers = (await this.#ask(units, UNIT_SETTINGS)).split('\n\n');
    return answers.filter((answer) => answer.trim() !== '').map((answer) => parseSettings(readProperties(answer)));
  }

  /** Starts or stops a unit and waits for its job. An abort stops the wait, but not the job. */
  async run(verb: 'start' | 'stop', unit: string, signal: AbortSignal): Promise<Called> {
    if (verb === 'start') return this.#runVerb(verb, unit, signal);
    const answer = await this.#bus?.stop(unit, signal);
    if (typeof answer === 'object') return jobOutcome(unit, answer.value);
    return unlessAway(await this.#runVerb(verb, unit, signal));
  }

  /** Clears a unit's failed state and its counts of starts and restarts. A unit that is not loaded has none. */
  async resetFailed(unit: string, signal: AbortSignal): Promise<void> {
    const answer = await this.#bus?.resetFailed(unit, signal);
    if (typeof answer !== 'object' && answer !== 'refused') await this.#runVerb('reset-failed', unit, signal);
  }

  /**
   * Queues the start of a unit. If there is no reply, checks the unit instead, and repeats the request when
   * there is neither a job nor a process.
   * @returns systemd's error message; '' when the job is queued
   */
  async requestStart(unit: string, signal: AbortSignal, jobMode: JobMode = 'replace'): Promise<string> {
    for (;;) {
      const called = await this.#inTurn(() => this.#queueStart(unit, jobMode));
      if (called !== null) return called.code === 0 ? '' : called.stderr.trim();
      const { jobQueued, activeState } = await this.show(unit);
      if (jobQueued || !['inactive', 'failed'].includes(activeState)) return '';
      signal.throwIfAborted();
      await sleep(COMMAND_RETRY_MS);
    }
  }

  /**
   * Makes systemd read changed unit files.
   * @throws RuntimeError `reload_failed`
   */
  daemonReload(): Promise<void> {
    return this.#inTurn(() => this.#reload());
  }

  /**
   * Like `daemonReload`, but skipped when no unit file has changed since this process last reloaded. A reload adds to
   * the node's downtime.
   */
  async daemonReloadIfChanged(): Promise<void> {
    await this.#inTurn(async () => undefined); // a reload may be in progress
    if (this.#read === null || this.#read !== unitFilesNow(this.scope.unitFolders)) await this.daemonReload();
  }

  /**
   * Runs a program to completion as the user of this systemd instance. A non-zero exit code is returned, not thrown.
   */
  call(program: string, args: readonly string[], signal: AbortSignal): Promise<Called> {
    const { user } = this.scope;
    if (user === null) return call(program, args, signal);
    const scoped = program === 'systemctl' ? ['--user', ...args] : args;
    const env = { XDG_RUNTIME_DIR: runtimeDirOf(user) };
    return call(program, scoped, signal, { uid: user.uid, gid: user.gid, cwd: '/', env });
  }

  #runVerb(verb: string, unit: string, signal: AbortSignal): Promise<Called> {
    return this.call('systemctl', [verb, '--no-pager', '--no-ask-password', '--', unit], signal);
  }

  async #ask(units: readonly string[], properties: readonly string[]): Promise<string> {
    return this.#answerOf(await this.#callShow(units, properties));
  }

  #answerOf({ code, stdout, stderr }: Called): string {
    if (code !== 0) throw this.#unreachable(stderr);
    return stdout;
  }

  #callShow(units: readonly string[], properties: readonly string[]): Promise<Called> {
    const args = ['show', '--no-pager', '-p', properties.join(','), '--', ...units];
    return this.#inShowTime((signal) => this.call('systemctl', args, signal));
  }

  #inShowTime<T>(query: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return withTimeout(callTimeoutMs(SHOW_TIMEOUT_MS), async (patience) => {
      try {
        return await query(patience);
      } catch (error) {
        throw patience.aborted ? this.#unreachable('the request timed out.', error) : error;
      }
    });
  }

  /** Null when there was no reply. */
  async #queueStart(unit: string, jobMode: JobMode): Promise<Called | null> {
    const patience = AbortSignal.timeout(COMMAND_TIMEOUT_MS);
    const args = ['start', '--no-block', '--no-pager', '--no-ask-password', `--job-mode=${jobMode}`, '--', unit];
    try {
      const answer = await this.#bus?.queueStart(unit, jobMode, patience);
      if (answer === 'lost') return null;
      if (typeof answer === 'object') return SUCCESS;
      return unlessAway(await this.call('systemctl', args, patience));
    } catch (error) {
      if (patience.aborted) return null;
      throw error;
    }
  }

  async #reload(): Promise<void> {
    const files = unitFilesNow(this.scope.unitFolders); // taken first, so that a concurrent change counts as unread
    const reloading = this.call('systemctl', ['daemon-reload'], AbortSignal.timeout(callTimeoutMs(RELOAD_TIMEOUT_MS)));
    // systemctl only waits. The work is done by systemd, whose system instance is process 1.
    const called = await trackStep('reload systemd', reloading, () => schedulerTimes(1).ranMs);
    if (called.code !== 0) {
      throw new RuntimeError('reload_failed', `systemctl daemon-reload failed: ${called.stderr.trim()}`);
    }
    this.#read = files;
  }

  #unreachable(said: string, cause?: unknown): RuntimeError {
    const { user } = this.scope;
    const check =
      user === null
        ? 'Check that the agent runs as root on a host with systemd.'
        : `Check that the systemd user instance of ${user.name} is running: systemctl status user@${user.uid}.service; \`loginctl enable-linger ${user.name}\` starts it at boot.`;
    return unreachable(`${said.trim()} ${check}`, cause);
  }
}

/** Runs a systemd tool to completion and returns its exit code. Rejects with the signal's reason on abort. */
export async function call(
  program: string,
  args: readonly string[],
  signal: AbortSignal,
  as: CallAs = {},
): Promise<Called> {
  try {
    return await callProgram(program, args, signal, as);
  } catch (error) {
    if (signal.aborted || !(error instanceof Error)) throw error;
    throw unreachable(`${program}: ${error.message}`, error);
  }
}

/** What `systemctl` makes of a job's result. */
function jobOutcome(unit: string, result: string): Called {
  if (result === 'done' || result === 'skipped') return SUCCESS;
  const how = { canceled: 'canceled', timeout: 'timed out' }[result] ?? `failed with result '${result}'`;
  return { code: 1, stdout: '', stderr: `Job for ${unit} ${how}.` };
}

/** @throws RuntimeError `systemd_unreachable` for a refusal that has nothing to do with the unit */
function unlessAway(called: Called): Called {
  if (called.code !== 0 && AWAY.test(called.stderr)) throw unreachable(called.stderr.trim());
  return called;
}

function unreachable(said: string, cause?: unknown): RuntimeError {
  return new RuntimeError('systemd_unreachable', `systemd is unreachable: ${said}`, { cause });
}
