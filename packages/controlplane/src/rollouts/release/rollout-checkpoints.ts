import type { Preset } from '@hoodcloud/contracts/presets/clients/preset';
import {
  type CheckpointPolicy,
  checkpointPolicy,
  type DataFacts,
  isOneWay,
} from '@hoodcloud/domain/plan/checkpoint-policy';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { RolloutRow } from '../store/rollout-row.ts';
import { releaseSpecOf, type WithReleaseSpec } from './release-spec.ts';

type Upgrade = WithReleaseSpec &
  Partial<Pick<RolloutRow, 'binary_name' | 'migration_type' | 'target_version' | 'activation'>>;

/**
 * How a rollout protects the data of one node; null if it does not.
 * @param from the node's version before the rollout
 */
export function checkpointPolicyOf(
  rollout: Upgrade,
  preset: Preset | null,
  from: string | null,
  isFork = false,
): CheckpointPolicy | null {
  if (rollout.binary_name === AGENT_BINARY_NAME) return null;
  return checkpointPolicy(dataFactsOf(rollout, preset, from, isFork));
}

/** Whether the version `from` may be unable to open the data that the rollout's release leaves. */
export function leavesOneWayData(rollout: Upgrade, preset: Preset | null, from: string | null): boolean {
  return isOneWay(dataFactsOf(rollout, preset, from, false));
}

function dataFactsOf(rollout: Upgrade, preset: Preset | null, from: string | null, isFork: boolean): DataFacts {
  return {
    migrationType: rollout.migration_type ?? 'none',
    isFork: isFork || (rollout.activation ?? 'rollout') !== 'rollout',
    manifest: releaseSpecOf(rollout),
    preset,
    from,
    to: rollout.target_version ?? '',
  };
}
