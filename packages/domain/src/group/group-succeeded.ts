import type { Condition } from '../conditions/condition.ts';
import type { Reason } from '../reasons/reasons.ts';
import type { RolloutGroupStatus } from '../state/rollout-group-status.ts';
import { isEndedRollout } from '../state/rollout-status.ts';

/**
 * A group's `Succeeded` condition, which is true if that of every component is.
 * @param components null for one that never got a rollout
 */
export function groupSucceeded(
  status: RolloutGroupStatus,
  statusReason: Reason | null,
  components: readonly (Condition | null)[],
): Condition {
  if (status !== 'partial' && !isEndedRollout(status)) return { status: 'unknown', reason: null };
  if (status !== 'completed') return { status: 'false', reason: statusReason };
  const short = components.find((one) => one?.status !== 'true');
  return { status: short === undefined ? 'true' : 'false', reason: short?.reason ?? statusReason };
}
