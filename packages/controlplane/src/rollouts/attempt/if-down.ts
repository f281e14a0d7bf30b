import { IfDown } from '@hoodcloud/contracts/wire/agent-v1';
import { isSameHeight, UNREPORTED_BLOCKS } from '@hoodcloud/domain/fork/fork-position';
import type { Db } from '../../db/database.ts';
import { loadForkPositions } from '../snapshot/load-fork-positions.ts';
import type { RolloutNodeRow, RolloutRow } from '../store/rollout-row.ts';

type Row = Pick<RolloutNodeRow, 'node_id' | 'attempt_count' | 'attempt_direction'>;

/** Decides what each row's command says about a validator that the agent finds crashed. */
export async function loadIfDown(
  db: Db,
  rollout: RolloutRow,
  nodeIds: readonly string[],
): Promise<(row: Row) => IfDown> {
  const { start_at_height: fork } = rollout;
  const positions = fork === null ? null : await loadForkPositions(db, rollout, nodeIds);
  const named = new Set(rollout.down_validators);
  const hasHalted = (nodeId: string): boolean => {
    const { height = null, notice = null } = positions?.get(nodeId) ?? {};
    if (fork === null || (height !== null && height > fork)) return false;
    return (
      (notice !== null && isSameHeight(notice.height, fork)) || (height !== null && height >= fork - UNREPORTED_BLOCKS)
    );
  };
  return ({ node_id, attempt_count, attempt_direction }) => {
    if (attempt_direction === 'upgrade' && hasHalted(node_id)) return IfDown.HALTED;
    // Any attempt after the first is a retry or a rollback that was asked for.
    return attempt_count > 1 || named.has(node_id) ? IfDown.NAMED : IfDown.UNSPECIFIED;
  };
}
