import { reason } from '../../reasons/reasons.ts';
import { isoTime } from '../../time/iso-time.ts';
import { type Hold, OPEN, type StartGate, wait } from './start-gate.ts';

/** Blocks a rollout before its start time. */
export function startTimeHolds(startAt: number | null | undefined, now: number): Hold[] {
  if (startAt === null || startAt === undefined || startAt <= now) return [];
  const rule = { name: 'start_at', persons: 1 } as const;
  return [{ reason: reason('waiting_for_start_time', { at: isoTime(startAt) }), until: startAt, rule }];
}

/**
 * No node starts before the rollout's start time; the rollout itself starts and waits. A retry is an operator's request
 * to act now, and a rollback may be the fix, so both pass.
 */
export const scheduledStart: StartGate = ({ purpose }, { snapshot, now }) =>
  purpose === 'first' ? wait(...startTimeHolds(snapshot.rollout.startAt, now)) : OPEN;
