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
