import type { UnitView } from './unit-properties.ts';

/** `crashed`: the unit exited by itself, with any status. `stopped`: someone stopped it, or it never ran. */
export type UnitExit = 'crashed' | 'stopped';

/** systemd's latest lifecycle message about a unit in the journal. */
export type UnitEvent = 'started' | 'stopped' | 'failed';

/** Results that systemd reaches on its own. It then stops the unit as it would for an operator. */
const OWN_RESULTS = ['start-limit-hit', 'watchdog', 'oom-kill'];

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
