import type { RolloutRow } from '../store/rollout-row.ts';

/** The name that a node's plan file must have; null unless the rollout is activated by a plan. */
export function planNameOf(
  rollout: Pick<RolloutRow, 'activation' | 'plan_name' | 'release_name' | 'upgrade_id'>,
): string | null {
  if (rollout.activation !== 'plan') return null;
  // Rollouts stored before `plan_name` existed fall back to their release name or upgrade id.
  return rollout.plan_name ?? rollout.release_name ?? rollout.upgrade_id;
}
