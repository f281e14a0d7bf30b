import type { FileHashes } from '../../host/file-hash.ts';
import { isSameProcess, type ProcessIdentity } from '../../host/process-table.ts';
import { RuntimeError, type RuntimeStatus, type StartOptions } from '../contract/runtime-adapter.ts';
import { instancesOutside, requireNoInstanceOutside } from '../service/data-dir-fence.ts';
import { startFailed } from '../service/error-line.ts';
import { NodeProcessTracker } from '../service/node-process.ts';
import { releaseChecksum } from '../tree/inventory.ts';
import { Hold } from './hold.ts';
import { requireLinger } from './manager-scope.ts';
import { type StartSample, watchStart } from './start-watch.ts';
import { StopGuard } from './stop-guard.ts';
import type { Systemctl } from './systemctl.ts';
import { UnitControl } from './unit-control.ts';
import { exitByJournal, exitOf, type UnitEvent, UnitLog } from './unit-log.ts';
import { UnitNeighbours } from './unit-neighbours.ts';
import { hasFinalExit, isActivating, type UnitView, wantedRunning } from './unit-properties.ts';
import { refusalOf, type UnitSettings, warningsOf } from './unit-settings.ts';
import type { StatusSample } from './unit-status.ts';

const QUEUE_TIMEOUT_MS = 60_000;

/** A unit and its paths. */
export interface SystemdUnit {
  /** Full name, e.g. `cometbft.service`. */
  readonly unit: string;
  readonly installPath: string;
  /** A process outside the unit that writes here is another instance of the node. */
  readonly dataDir: string;
  readonly holdDir?: string;
  /** Only the main process is the component; the unit's others outlive it by design (`KillMode=process`). */
  readonly childrenStay?: boolean;
  /** Processes of the other units that run the same release. They are not instances of this one. */
  readonly siblingProcesses?: () => Promise<readonly ProcessIdentity[]>;
}

/** What is shared by the units of one agent. */
export interface SystemdParts {
  /** The systemd instance that runs the unit: system or user. */
  readonly systemctl: Systemctl;
  readonly hashes: FileHashes;
}

/** Starts, stops, holds and watches one systemd unit. The adapter handles the files. */
export class SystemdService {
  readonly unit: string;
  /** The hold file. Other records of an upgrade are kept next to it. */
  readonly holdPath: string;
  readonly #where: SystemdUnit;
  readonly #systemctl: Systemctl;
  readonly #hashes: FileHashes;
  readonly #hold: Hold;
  readonly #guard: StopGuard;
  readonly #neighbours: UnitNeighbours;
  readonly #log: UnitLog;
  readonly #control: UnitControl;
  readonly #node: NodeProcessTracker;
  #journalRead: { readonly changed: number; readonly event: UnitEvent | null } | null = null;

  constructor(where: SystemdUnit, { systemctl, hashes }: SystemdParts) {
    const { unit, holdDir } = where;
    this.unit = unit;
    this.#where = where;
    this.#systemctl = systemctl;
    this.#hashes = hashes;
    this.#hold = new Hold(unit, systemctl.scope, holdDir);
    this.holdPath = this.#hold.path;
    this.#guard = new StopGuard(unit, systemctl);
    this.#neighbours = new UnitNeighbours(unit, systemctl, `${this.#hold.path}.neighbours`);
    this.#log = new UnitLog(unit, systemctl.scope);
    this.#control = new UnitControl(unit, systemctl, where.childrenStay);

    this.#node = new NodeProcessTracker(where, hashes);
  }

  /**
   * Writes the hold's drop-in and cleans up after an interrupted stop.
   * @throws RuntimeError `unit_not_supported` | `unit_not_loaded` | `no_linger`
   */
  async prepare(): Promise<void> {
    requireLinger(this.#systemctl.scope);
    if (await this.#hold.lay()) await this.#systemctl.daemonReload();
    const { found, settings } = await this.#control.lookAtSettings();
    requireSupported(this.unit, settings);
    if (found.state === 'running') await this.#guard.lower(found.view);
  }

  async leave(): Promise<void> {
    await this.#neighbours.forget();
    if (await this.#hold.takeAway()) await this.#systemctl.daemonReload();
    await this.#guard.lower();
  }

  /** Checks before the stop for anything that would block the start. @throws RuntimeError with the reason */
  async requireReady(): Promise<void> {
    const { found, settings } = await this.#control.lookAtSettings();
    const { view, state, processes } = found;
    requireSupported(this.unit, settings);
    // A node that stays stopped cannot conflict with another instance.
    const willStart = wantedRunning(view, state) || (await this.#hasCrashed(found));
    if (!willStart || this.#where.childrenStay) return;
    await requireNoInstanceOutside(this.unit, this.#where, await this.#withSiblings(processes));
  }

  async warnings(): Promise<string[]> {
    return warningsOf(this.unit, await this.#control.settings(), this.#where.installPath);
  }

  async status(): Promise<RuntimeStatus> {
    const found = await this.#control.look();
    const { view, processes, state } = found;
    const { main, node, installedChecksum } = await this.#observe(found);
    const held = await this.#hold.isSet();
    return {
      state,
      wantedRunning: wantedRunning(view, state),
      held,
      mainPid: main?.pid ?? null,
      mainPidStartedAt: main?.startedAt ?? null,
      restarts: view.restarts + node.respawns,
      runningChecksum: node.checksum,
      installedChecksum,
      // A held unit is down because of an upgrade.
      crashed: !held && ((state === 'running' && node.exited) || (await this.#hasCrashed(found))),
      ...(hasFinalExit(view) && { declaredStop: `status ${view.exitStatus} is in RestartPreventExitStatus=` }),
      autostart: view.autostart,
      nodeProcess: node.process,
      activating: isActivating(view, processes.length),
    };
  }

  isHeld(): Promise<boolean> {
    return this.#hold.isSet();
  }

  async processes(): Promise<readonly ProcessIdentity[]> {
    return (await this.#control.look()).processes;
  }

  async hold(purpose?: 'stays_down'): Promise<void> {
    if (await this.#hold.lay()) await this.#systemctl.daemonReload();
    const { processes } = await this.#control.look();
    await this.#hold.set(processes, purpose === 'stays_down');
    await this.#hold.requireVisible(this.#systemctl);
  }

  async release(): Promise<void> {
    await this.#hold.release();
  }

  async start(options: StartOptions): Promise<void> {
    const { signal, stableMs, toleratedRestarts = 0, leaveActivating = false } = options;
    // These run in parallel to save downtime. The reset changes nothing that is read from the poll.
    const reset = this.#systemctl.resetFailed(this.unit, signal);
    const [found] = await Promise.all([this.#control.look(), reset]);
    this.#node.reset();
    await this.#launchUnlessBegun(found, signal);
    const reached = await watchStart(this.unit, () => this.#startLook(), {
      stableMs,
      toleratedRestarts,
      signal,
      leaveActivating,
      conditionsCheckedBefore: found.view.conditionCheckedAt,
      errorLine: () => this.#log.errorLine(),
      startAgain: () => this.#startAgain(signal),
    });
    // With the timeout used up there is no time to wait for them, and that must not undo a good start.
    if (signal.aborted) await this.#neighbours.queueStarts();
    else await this.#neighbours.bringBack(signal);
    // Otherwise the guard stays until `confirm`: with its own TimeoutStartSec= back, systemd would kill the unit.
    if (reached === 'stable') await this.#guard.lower();
  }

  /** Like `start`, but only queues it, for a unit that waits for another one. */
  async queueStart(): Promise<void> {
    const signal = AbortSignal.timeout(QUEUE_TIMEOUT_MS);
    await this.#systemctl.resetFailed(this.unit, signal);
    const found = await this.#control.look();
    this.#node.reset();
    await this.#launchUnlessBegun(found, signal);
    await this.#neighbours.queueStarts();
  }

  async stop(signal: AbortSignal, isByHand?: boolean): Promise<void> {
    const { found, settings } = await this.#control.lookAtSettings();
    if (found.state === 'stopped') {
      if (await this.#hasCrashed(found)) await this.#guard.raise(settings); // for the start that follows
    } else {
      await this.#neighbours.remember(settings);
      await this.#guard.raise(settings);
      await this.#control.stop(found, signal);
    }
    if (isByHand) await this.#log.markStop();
  }

  /** Raises the guard ahead of the stop, because it takes a daemon-reload. */
  async expectStop(isExpected: boolean): Promise<void> {
    await (isExpected ? this.#guard.raise(await this.#control.settings()) : this.confirm());
  }

  /** Lowers the guard of a unit that was still activating when its start was handed over. */
  async confirm(): Promise<void> {
    const { view, state } = await this.#control.look();
    if (state === 'running') await this.#guard.lower(view);
  }

  async waitUntilGone(signal: AbortSignal): Promise<void> {
    await this.#control.untilGone(await this.#hold.livingProcesses(), signal);
  }

  reloadDaemon(): Promise<void> {
    return this.#systemctl.daemonReloadIfChanged();
  }

  async logTail(maxLines: number): Promise<string[]> {
    const { view } = await this.#control.look();
    // In a crash loop, the current run may not have said yet why the one before it ended.
    return this.#log.tail(maxLines, view.restarts > 0 ? '' : view.invocationId);
  }

  async #launchUnlessBegun(found: StatusSample, signal: AbortSignal): Promise<void> {
    // A start that a timer or a dependent unit queued during the hold has not passed the fence, and may yet be blocked.
    const onlyQueued = found.state === 'starting' && found.view.activeState !== 'activating';
    const hasBegun = onlyQueued ? !(await this.#hold.isSet()) : ['running', 'starting'].includes(found.state);
    if (hasBegun) await this.#hold.release();
    else await this.#launch(found, signal);
  }

  async #launch(found: StatusSample, signal: AbortSignal): Promise<void> {
    await this.#requireFence(found);
    if (found.view.needsReload) await this.#systemctl.daemonReload();
    await this.#neighbours.openSockets();
    await this.#log.markStart();
    await this.#hold.releaseFor(() => this.#order(signal));
  }

  /** Restarts a unit that hit its start limit while the chain still tolerates more restarts. */
  async #startAgain(signal: AbortSignal): Promise<void> {
    await this.#systemctl.resetFailed(this.unit, signal);
    await this.#requireFence(await this.#control.look());
    await this.#order(signal);
  }

  /** Only queues the start. The result is read from the unit's state. */
  async #order(signal: AbortSignal): Promise<void> {
    const refused = await this.#systemctl.requestStart(this.unit, signal);
    if (refused !== '') throw startFailed(this.unit, `systemd refused the start: ${refused}`);
  }

  /** Refuses to start while another instance is running: two instances of a validator would double-sign. */
  async #requireFence({ state, processes }: StatusSample): Promise<void> {
    const [held, outside] = await Promise.all([
      this.#hold.livingProcesses(),
      this.#where.childrenStay ? [] : instancesOutside(this.#where, await this.#withSiblings(processes)),
    ]);
    const left = held.concat(processes, outside);
    if (state !== 'stopping' && left.length === 0) return;
    const pids = [...new Set(left.map(({ pid }) => pid))].join(', ');
    throw new RuntimeError(
      'fence_violated',
      `${this.unit} was not started: an earlier instance is still running (${pids === '' ? state : `pid ${pids}`}); wait until it has exited, or stop it manually`,
    );
  }

  async #withSiblings(own: readonly ProcessIdentity[]): Promise<ProcessIdentity[]> {
    return [...own, ...((await this.#where.siblingProcesses?.()) ?? [])];
  }

  async #startLook(): Promise<StartSample> {
    const found = await this.#control.look();
    const { view, processes } = found;
    const { main, node } = await this.#observe(found);
    const worker = node.process && main && isSameProcess(node.process, main) ? null : node.process;
    const { checksum, respawns } = node;
    return { view, main, worker, checksum, respawns, activating: isActivating(view, processes.length) };
  }

  async #observe({ view: { mainPid, rootDirectory }, processes }: StatusSample) {
    const main = processes.find(({ pid }) => pid === mainPid) ?? null;
    const installedChecksum = await releaseChecksum(this.#where.installPath, this.#hashes);
    const node = await this.#node.observe({ main, processes, rootDirectory }, installedChecksum);
    return { main, node, installedChecksum };
  }

  /** Whether the unit exited by itself and has not been started or stopped since. */
  async #hasCrashed({ view, state }: StatusSample): Promise<boolean> {
    if (state === 'running' || state === 'starting') return false;
    if (state === 'waiting_restart') return true;
    const { began, ended, changed } = view.times;
    if (await this.#log.wasStoppedAfter(Math.max(began, ended) || changed)) return false;
    return (exitOf(view) ?? exitByJournal(view, await this.#lastEvent(view))) === 'crashed';
  }

  /** Read once per state of a loaded unit, since reading syncs the journal. Null too when it cannot be read. */
  async #lastEvent({ times: { changed } }: UnitView): Promise<UnitEvent | null> {
    if (changed === 0 || this.#journalRead?.changed !== changed) {
      const event = await this.#log.lastEvent().catch(() => undefined);
      if (event === undefined) return null; // not remembered, or a crash would count as an operator's stop for good
      this.#journalRead = { changed, event };
    }
    return this.#journalRead.event;
  }
}

function requireSupported(unit: string, settings: UnitSettings): void {
  const refusal = refusalOf(settings);
  if (refusal === undefined) return;
  throw new RuntimeError('unit_not_supported', `${unit} cannot be upgraded by the agent: ${refusal}`);
}
