import type { RuntimeStatus } from '../contract/runtime-adapter.ts';
import { namesIn, type Properties, propertiesReadBy, readProperties } from './unit-values.ts';

/** A snapshot of a unit's state, as systemd reported it. */
export interface UnitView {
  readonly loadState: string;
  readonly activeState: string;
  readonly subState: string;
  readonly jobQueued: boolean;
  readonly mainPid: number | null;
  readonly restarts: number;
  /** Path of the unit's cgroup below the cgroup root; '' when it has none. */
  readonly controlGroup: string;
  readonly needsReload: boolean;
  /** Why the last run ended: `success`, `exit-code`, `signal`, `timeout`, `start-limit-hit`, … */
  readonly result: string;
  readonly exitedBySignal: boolean;
  /** Exit code of the last main process, or its signal. */
  readonly exitStatus: number;
  readonly conditionMet: boolean;
  /** Microseconds since boot of the latest check of its conditions; 0 before the first. */
  readonly conditionCheckedAt: number;
  /** Microseconds since boot at which each happened last; 0 when it has not. */
  readonly times: {
    /** It left `inactive` or `failed`: a start began, or the wait for a restart. */
    readonly began: number;
    readonly leftActive: number;
    readonly mainExited: number;
    /** It became `inactive` or `failed`. */
    readonly ended: number;
    readonly changed: number;
  };
  readonly restartsByItself: boolean;
  /** The statuses of `RestartPreventExitStatus=`. A signal is not the node's own decision, so none is listed. */
  readonly finalStatuses: readonly number[];
  readonly autostart: NonNullable<RuntimeStatus['autostart']>;
  readonly killMode: string;
  /** Number of the signal that asks it to stop. */
  readonly killSignal: number;
  /** The root directory of its processes; '' when it is the host's. */
  readonly rootDirectory: string;
  readonly invocationId: string;
  /** The unit file and its drop-ins. */
  readonly files: readonly string[];
}

/** CLD_KILLED and CLD_DUMPED of waitid(2): the main process was killed by a signal. */
const ENDED_BY_SIGNAL = ['2', '3'];

const AUTOSTART: Readonly<Record<string, UnitView['autostart']>> = { enabled: 'enabled', disabled: 'disabled' };

/** The properties requested from `systemctl show`. It prints them in its own order, so values are found by name. */
export const UNIT_PROPERTIES = propertiesReadBy(unitViewOf);

/** Reads the KEY=VALUE lines of `systemctl show`; a property that systemd left out is ''. */
export function parseUnit(output: string): UnitView {
  return unitViewOf(readProperties(output));
}

/** @param values by name, as `systemctl show` prints them */
export function unitViewOf(values: Properties): UnitView {
  const value = (key: string) => values.get(key) ?? '';
  const mainPid = Number(value('MainPID'));
  return {
    loadState: value('LoadState'),
    activeState: value('ActiveState'),
    subState: value('SubState'),
    jobQueued: !['', '0'].includes(value('Job')),
    mainPid: mainPid > 0 ? mainPid : null,
    restarts: Number(value('NRestarts')),
    controlGroup: value('ControlGroup'),
    needsReload: value('NeedDaemonReload') === 'yes',
    result: value('Result'),
    exitedBySignal: ENDED_BY_SIGNAL.includes(value('ExecMainCode')),
    exitStatus: Number(value('ExecMainStatus')),
    conditionMet: value('ConditionResult') !== 'no',
    conditionCheckedAt: Number(value('ConditionTimestampMonotonic')),
    times: {
      began: Number(value('InactiveExitTimestampMonotonic')),
      leftActive: Number(value('ActiveExitTimestampMonotonic')),
      mainExited: Number(value('ExecMainExitTimestampMonotonic')),
      ended: Number(value('InactiveEnterTimestampMonotonic')),
      changed: Number(value('StateChangeTimestampMonotonic')),
    },
    restartsByItself: !['', 'no'].includes(value('Restart')),
    finalStatuses: namesIn(value('RestartPreventExitStatus')).map(Number).filter(Number.isInteger),
    autostart: AUTOSTART[value('UnitFileState')] ?? 'none',
    killMode: value('KillMode'),
    killSignal: Number(value('KillSignal')),
    rootDirectory: value('RootDirectory'),
    invocationId: value('InvocationID'),
    files: namesIn(`${value('FragmentPath')} ${value('DropInPaths')}`),
  };
}

/**
 * Maps a unit's state to the adapter's. `stopped` means inactive or failed, with no queued job and no process left in
 * its cgroup. A unit that waits in auto-restart is not stopped.
 */
export function unitState(view: UnitView, processes: number): RuntimeStatus['state'] {
  switch (view.activeState) {
    case 'active':
    case 'reloading':
    case 'refreshing':
      return 'running';
    case 'activating':
      return view.subState.startsWith('auto-restart') ? 'waiting_restart' : 'starting';
    case 'deactivating':
      return 'stopping';
    default:
      if (view.jobQueued) return 'starting';
      return processes > 0 ? 'stopping' : 'stopped';
  }
}

/** Whether a process of the unit is still starting up: an `ExecStartPre=`, or a node that is not ready yet. */
export function isActivating(view: UnitView, processes: number): boolean {
  return view.activeState === 'activating' && unitState(view, processes) === 'starting' && processes > 0;
}

/** Whether the operator wants the unit to run. One that is exiting by itself counts if `Restart=` will restart it. */
export function wantedRunning(view: UnitView, state: RuntimeStatus['state']): boolean {
  if (state === 'stopping') return view.activeState === 'deactivating' && !view.jobQueued && view.restartsByItself;
  return state !== 'stopped';
}

/** Whether the unit forbids a restart after the way in which its last main process exited. */
export function hasFinalExit({ mainPid, exitedBySignal, exitStatus, finalStatuses }: UnitView): boolean {
  return mainPid === null && !exitedBySignal && exitStatus !== 0 && finalStatuses.includes(exitStatus);
}

/** Describes how the last main process exited, for the operator. */
export function describeEnd(view: UnitView): string {
  if (view.result === 'timeout') return 'it did not become ready within its start timeout';
  if (view.exitedBySignal) return `it was killed by signal ${view.exitStatus}`;
  if (view.exitStatus === 203) return 'it could not be executed (status 203/EXEC)';
  // The status is that of the main process, which a forking unit or a failed ExecStartPre= never had.
  if (view.result === 'exit-code' && view.exitStatus === 0) return 'a start command of its unit exited with an error';
  return `it exited with code ${view.exitStatus}`;
}
