import type { ReasonView } from '@hoodcloud/contracts/common/fields';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';

/** The reasons shown in a list, from the rollout's last stored decision. */
export function reasonsOf(rollout: Pick<RolloutView, 'status' | 'status_reason' | 'waiting'>): readonly ReasonView[] {
  if (rollout.status === 'running' && rollout.waiting !== null) return rollout.waiting.reasons;
  return rollout.status_reason === null ? [] : [rollout.status_reason];
}
