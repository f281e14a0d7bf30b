import { pinnedReason } from '@hoodcloud/domain/node/node-hold';
import { mayArm } from '@hoodcloud/domain/rollout/gates/start-gates';
import { type DecisionContext, decisionContext } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import type { Db } from '../db/database.ts';
import { loadPins } from '../nodes/node-holds.ts';
import { type ChainLimits, loadRolloutSnapshot } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';

/** The start gates of a rollout, as far as arming obeys them. */
export interface ArmingGates {
  readonly context: DecisionContext;
  /** No hold, pin, freeze, window or trust rule prevents the node from swapping on its own. */
  mayArm(nodeId: string): boolean;
}

export async function loadArmingGates(
  tx: Db,
  chains: ChainLimits,
  { id, chain_profile_id, binary_name, target_version }: RolloutRow,
  now: Date,
): Promise<ArmingGates | null> {
  const snapshot = await loadRolloutSnapshot(tx, id, chains, now, 'whole');
  if (snapshot === null) return null;
  const context = decisionContext(snapshot, now.getTime());
  const candidates = new Map(snapshot.nodes.map((row) => [row.nodeId, { row, purpose: 'upgrade' as const }]));
  const pins = await loadPins(tx, binary_name, [...candidates.keys()]);
  const scheme = await chains.versionScheme?.(chain_profile_id, binary_name);
  return {
    context,
    mayArm: (nodeId) => {
      const candidate = candidates.get(nodeId);
      const isPinned = pinnedReason(pins.get(nodeId), target_version, now.getTime(), scheme) !== null;
      return candidate !== undefined && !isPinned && mayArm(candidate, context);
    },
  };
}
