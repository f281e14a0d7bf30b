import { controlFacts, controlVerdict } from '@hoodcloud/domain/rollout/decide/control-verdict';
import { needsUpgrade } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { hasUnknownOutcome, wantsAttempt } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import type { RolloutNodeFacts, RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { ROLLOUT_CONTROLS, type RolloutControlKind } from '@hoodcloud/domain/state/rollout-control';
import type { Db } from '../../db/database.ts';
import { OFFLINE_AFTER_MS } from '../../nodes/liveness.ts';

type Wanted = (row: RolloutNodeFacts, snapshot: RolloutSnapshot) => boolean;

/** The kinds of rows that a control can apply to. Only the first row of each kind is checked. */
const CANDIDATES: Partial<Record<RolloutControlKind, readonly Wanted[]>> = {
  retry: [
    (row, { rollout }) =>
      (row.status === 'failed' || row.status === 'rolled_back') && row.attemptDirection === rollout.direction,
    (row) => row.status === 'skipped' && needsUpgrade(row.statusReason) && !hasUnknownOutcome(row),
    (row) => row.status === 'pending' && row.stageState === 'not_ready',
  ],
  skip: [
    (row) => row.status === 'pending' || (row.status === 'skipped' && wantsAttempt(row)),
    (row, { fleet }) => fleet.get(row.nodeId)?.online === false && wantsAttempt(row),
    (row, { fleet }) =>
      fleet.get(row.nodeId)?.online === false && (row.status === 'in_progress' || row.status === 'validating'),
  ],
};

/** The id of one in-flight node whose agent is offline, to include in the snapshot; empty when there is none. */
export async function oneSilentNode(db: Db, rolloutId: string, now: Date): Promise<string[]> {
  const rows = await db
    .selectFrom('rollout_nodes as r')
    .innerJoin('nodes as n', 'n.id', 'r.node_id')
    .select('r.node_id')
    .where('r.rollout_id', '=', rolloutId)
    .where('r.status', 'in', ['in_progress', 'validating'])
    .where('n.last_heartbeat_at', '<=', new Date(now.getTime() - OFFLINE_AFTER_MS))
    .limit(1)
    .execute();
  return rows.map(({ node_id }) => node_id);
}

/** The controls that are allowed now. `retry` and `skip` are included when they apply to at least one node. */
export function legalControls(
  snapshot: RolloutSnapshot,
  newer: { readonly rollout: string | null; readonly node: string | null },
): RolloutControlKind[] {
  const withoutNode = controlFacts(snapshot, newer);
  return ROLLOUT_CONTROLS.filter((kind) => {
    const candidates = CANDIDATES[kind];
    if (!candidates) return controlVerdict(kind, withoutNode).legal;
    return candidates.some((wanted) => {
      const row = snapshot.nodes.find((one) => wanted(one, snapshot));
      return row !== undefined && controlVerdict(kind, controlFacts(snapshot, newer, row.nodeId)).legal;
    });
  });
}
