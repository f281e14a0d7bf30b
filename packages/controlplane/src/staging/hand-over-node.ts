import { isBeyondFork } from '@hoodcloud/domain/fork/fork-readiness';
import { decideHandover, type Handover, type OtherRow } from '@hoodcloud/domain/fork/handover';
import type { ArtifactKind } from '@hoodcloud/domain/release/artifact-kind';
import type { Db } from '../db/database.ts';
import { skipNodes } from '../rollouts/store/rollout-node-transition.ts';
import type { RolloutNodeRow, RolloutRow } from '../rollouts/store/rollout-row.ts';
import { noteReplaced, renewStaging, writeStageResult } from '../rollouts/store/staging-state.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';

/** A locked row of a staged rollout, with what is known of its node. */
export type StagedNode = RolloutNodeRow & {
  readonly last_heartbeat_at: Date | null;
  readonly platform: string | null;
  readonly artifactKind: ArtifactKind | null;
  readonly height: number | null;
  readonly agent_capabilities: readonly string[];
  readonly has_open_command: boolean;
  /** The goal of its latest restart for a halt height. */
  readonly restarted_for: 'armed' | 'unstaged' | null;
};

/**
 * Records what a patch, a replacement or a replaced rollout has done to a pending node of a fork.
 * @returns `free` if the rollout may send the node a command now
 */
export async function handOverNode(
  tx: Db,
  rollout: RolloutRow,
  node: StagedNode,
  others: readonly OtherRow[],
): Promise<Handover> {
  const staysArmed = node.agent_capabilities.includes('stays_armed');
  const handover = decideHandover(
    {
      stageState: node.stage_state,
      stageChangedAt: node.stage_changed_at?.getTime() ?? null,
      hasOpenCommand: node.has_open_command,
      staysArmed,
      hasCrossed: isBeyondFork(node.height, { height: rollout.start_at_height ?? 0 }),
    },
    others,
  );
  if (handover.kind === 'skip') {
    await skipNodes(tx, rollout.id, new Map([[node.node_id, handover.reason]]));
    await wakeRollout(tx, rollout.id);
  } else if (handover.kind === 'replaced' && node.stage_state !== 'unstaged' && !node.has_open_command) {
    await noteReplaced(tx, node.id, `replaced by ${handover.by.version}`);
  } else if (handover.kind === 'lost') {
    const error = `its agent is too old to keep the release while it works on ${handover.by.version}`;
    await writeStageResult(tx, node.id, { goal: 'staged', state: 'unstaged', error });
  } else if (handover.kind === 'renew') {
    await renewStaging(tx, node.id);
  } else if (others.some(({ role }) => role === 'earlier') && !staysArmed && isRetried(node)) {
    // Each try would disarm the host again.
    const error = `${node.stage_error} (not retried automatically, because its agent is too old to stay armed meanwhile)`;
    await writeStageResult(tx, node.id, { error, permanent: true });
    return { kind: 'wait' };
  }
  return handover;
}

/** A retry that a person has asked for has no time. */
function isRetried(node: StagedNode): boolean {
  const isWaiting = node.stage_state === 'not_ready' && !node.has_open_command;
  return isWaiting && !node.stage_error_permanent && node.stage_changed_at !== null;
}
