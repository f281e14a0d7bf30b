import type { OtherRow } from '@hoodcloud/domain/fork/handover';
import type { StagedRow, StageGoal } from '@hoodcloud/domain/fork/staging';
import { exceedsQuorum, pacedGoal, quorumAdvice, type RestartFacts, restartHold } from '@hoodcloud/domain/fork/staging';
import { expectedAt } from '@hoodcloud/domain/health/chain-height';
import { pinnedReason } from '@hoodcloud/domain/node/node-hold';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { mayArm, quorumHold } from '@hoodcloud/domain/rollout/gates/start-gates';
import { decisionContext } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import type { Db } from '../db/database.ts';
import { loadPins } from '../nodes/node-holds.ts';
import { type ChainLimits, loadRolloutSnapshot } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';
import { noteStageWait } from '../rollouts/store/staging-state.ts';
import type { StagedNode } from './hand-over-node.ts';

/** The start gates of a rollout, as far as arming obeys them. */
export interface ArmingGates {
  readonly chain: string;
  /** No hold, pin, freeze, window or trust rule prevents the node from swapping on its own. */
  mayArm(nodeId: string): boolean;
  restart(nodeId: string): Omit<RestartFacts, 'haltIsSet'>;
}

export async function loadArmingGates(
  tx: Db,
  chains: ChainLimits,
  { id, chain_profile_id, binary_name, target_version }: RolloutRow,
  now: Date,
): Promise<ArmingGates | null> {
  const snapshot = await loadRolloutSnapshot(tx, id, chains, now, 'whole');
  if (snapshot === null) return null;
  const { rollout, chain, quorum, fleet } = snapshot;
  const context = decisionContext(snapshot, now.getTime());
  const candidates = new Map(snapshot.nodes.map((row) => [row.nodeId, { row, purpose: 'upgrade' as const }]));
  const at = expectedAt(rollout.startAtHeight ?? 0, chain);
  const pins = await loadPins(tx, binary_name, [...candidates.keys()]);
  const scheme = await chains.versionScheme?.(chain_profile_id, binary_name);
  return {
    chain: chain.chainProfileId,
    mayArm: (nodeId) => {
      const candidate = candidates.get(nodeId);
      const isPinned = pinnedReason(pins.get(nodeId), target_version, now.getTime(), scheme) !== null;
      return candidate !== undefined && !isPinned && mayArm(candidate, context);
    },
    restart: (nodeId) => {
      const candidate = candidates.get(nodeId);
      return {
        quorumHold: candidate ? quorumHold(candidate, context) : null,
        exceedsQuorum: quorum !== null && exceedsQuorum(fleet.get(nodeId)?.votingPower ?? null, quorum),
        yielded: rollout.yielded === true && !rollout.besideOwner,
        leftMs: at === null ? null : at - now.getTime(),
      };
    },
  };
}

interface DueCommand {
  readonly node: StagedNode;
  readonly row: StagedRow;
  readonly goal: StageGoal;
  /** A node of the chain is being restarted. */
  readonly isBusy: boolean;
  readonly earlier: OtherRow | null;
}

/** The command to send now in a rollout that sets halt heights. If a restart has to wait, the node's row says why. */
export async function restartGoal(tx: Db, gates: ArmingGates, due: DueCommand): Promise<StageGoal | null> {
  const { node, row, isBusy, earlier } = due;
  if (earlier?.setsHaltHeight) return due.goal; // the node runs with the height already
  const goal = pacedGoal(due.goal, earlier ? { ...row, stageGoal: row.stageGoal ?? 'staged' } : row, isBusy);
  if (goal === null) return null;
  const facts = { ...gates.restart(node.node_id), haltIsSet: node.was_armed };
  const hold = restartHold(goal, facts);
  if (hold === null) return goal;
  if (goal === 'unstaged' && row.stageGoal === 'armed') return 'staged'; // disarming restarts nothing
  const isStuck = facts.exceedsQuorum && facts.quorumHold !== null;
  const why = isStuck
    ? `it alone has too much voting power: ${quorumAdvice(gates.chain)}`
    : `its restart for the halt height waits: ${messageOf(hold)}`;
  // A staging error says more, and the row keeps it.
  if (why !== node.stage_error && row.stageState !== 'not_ready') await noteStageWait(tx, node.id, why, isStuck);
  return null;
}
