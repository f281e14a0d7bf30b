import { dirname } from 'node:path';
import { namesIn, type Properties, propertiesReadBy } from './unit-values.ts';

/** A unit's configuration, as systemd has loaded it. */
export interface UnitSettings {
  readonly id: string;
  readonly loadState: string;
  readonly activeState: string;
  readonly jobQueued: boolean;
  readonly conditionMet: boolean;
  readonly type: string;
  readonly transient: boolean;
  readonly remainsAfterExit: boolean;
  readonly refusesManualStart: boolean;
  readonly refusesManualStop: boolean;
  readonly startTimeout: string;
  readonly stopTimeout: string;
  /** Job timeouts and host-wide actions such as a reboot, as `Setting=value`. */
  readonly drastic: readonly string[];
  readonly killMode: string;
  readonly sendsSigkill: boolean;
  /** Commands that run before each start, as systemd prints them. */
  readonly startPre: string;
  readonly onFailure: readonly string[];
  readonly onSuccess: readonly string[];
  /** Path, timer and socket units that start it. */
  readonly triggeredBy: readonly string[];
  /** Units that systemd stops when it stops this one. */
  readonly stoppedWithIt: readonly string[];
}

const DRASTIC = [
  ['JobTimeoutUSec', 'infinity'],
  ['JobRunningTimeoutUSec', 'infinity'],
  ['SuccessAction', 'none'],
  ['FailureAction', 'none'],
  ['StartLimitAction', 'none'],
] as const;

/** The properties that describe a unit's configuration. `UNIT_PROPERTIES` describe its current state. */
export const UNIT_SETTINGS = propertiesReadBy(parseSettings);

export function parseSettings(values: Properties): UnitSettings {
  const value = (key: string) => values.get(key) ?? '';
  const is = (key: string) => value(key) === 'yes';
  const stopped = ['RequiredBy', 'RequisiteOf', 'BoundBy', 'ConsistsOf', 'PropagatesStopTo'] as const;
  return {
    id: value('Id'),
    loadState: value('LoadState'),
    activeState: value('ActiveState'),
    jobQueued: !['', '0'].includes(value('Job')),
    conditionMet: value('ConditionResult') !== 'no',
    type: value('Type'),
    transient: is('Transient'),
    remainsAfterExit: is('RemainAfterExit'),
    refusesManualStart: is('RefuseManualStart'),
    refusesManualStop: is('RefuseManualStop'),
    startTimeout: value('TimeoutStartUSec'),
    stopTimeout: value('TimeoutStopUSec'),
    drastic: DRASTIC.filter(([key, harmless]) => !['', harmless].includes(value(key))).map(
      ([key]) => `${key.replace('USec', 'Sec')}=${value(key)}`,
    ),
    killMode: value('KillMode'),
    sendsSigkill: is('SendSIGKILL'),
    startPre: value('ExecStartPre'),
    onFailure: namesIn(value('OnFailure')),
    onSuccess: namesIn(value('OnSuccess')),
    triggeredBy: namesIn(value('TriggeredBy')),
    stoppedWithIt: [...new Set(stopped.flatMap((key) => namesIn(value(key))))],
  };
}

/** Why the agent cannot upgrade the unit, as the end of a message; undefined when it can. */
export function refusalOf(unit: UnitSettings): string | undefined {
  if (unit.type === 'oneshot')
    return 'a oneshot unit (Type=oneshot) has no long-running process, so its start cannot be verified';
  if (unit.remainsAfterExit) return 'under RemainAfterExit=yes a node that crashed would count as running';
  if (unit.transient) return 'it is transient (systemd-run): systemd forgets it when it stops; write a unit file';
  if (unit.refusesManualStop) return 'RefuseManualStop=yes forbids the stop';
  if (unit.refusesManualStart) return 'RefuseManualStart=yes forbids the start';
  return undefined;
}

/** Warnings for the operator about unit settings that may interfere with an upgrade. */
export function warningsOf(unit: string, settings: UnitSettings, installPath: string): string[] {
  const { startPre, onFailure, onSuccess, killMode, drastic, stoppedWithIt, triggeredBy } = settings;
  const found: (string | false)[] = [
    mentions(startPre, installPath) &&
      `ExecStartPre= of ${unit} refers to ${installPath}: if it writes there, the next start replaces the installed version`,
    FETCHES.test(startPre) &&
      `ExecStartPre= of ${unit} downloads or installs something: the next start may replace the installed version`,
    onFailure.length > 0 && `${onFailure.join(', ')} starts when a new version of ${unit} crashes (OnFailure=)`,
    onSuccess.length > 0 && `${onSuccess.join(', ')} starts at each stop of ${unit} (OnSuccess=)`,
    ['process', 'none'].includes(killMode) &&
      `KillMode=${killMode} of ${unit} lets processes outlive its stop; the agent does not start the unit until they have exited`,
    drastic.length > 0 && `${drastic.join(', ')} of ${unit} is overridden during an upgrade`,
    stoppedWithIt.length > 0 && `${stoppedWithIt.join(', ')} is stopped with ${unit} and started again after it`,
    triggeredBy.length > 0 && `${triggeredBy.join(', ')} can't start ${unit} while it is being upgraded`,
  ];
  return found.filter((sentence) => sentence !== false);
}

const FETCHES = /\b(curl|wget|apt|apt-get|dnf|yum|docker|podman|git|rsync|scp|cosmovisor)\b/;

/** Whether a command has the path or its directory as an argument. The executable itself does not count. */
function mentions(commands: string, path: string): boolean {
  const folder = dirname(path);
  const words = [...commands.matchAll(/argv\[\]=(.*?) ; ignore_errors/g)].flatMap(([, argv = '']) =>
    argv.split(/[\s;]+/).slice(1),
  );
  return words.some((word) => [path, folder, `${folder}/`].includes(word));
}
