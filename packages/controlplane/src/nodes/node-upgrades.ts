import type { Page, PageQuery } from '@hoodcloud/contracts/common/fields';
import { type NodeUpgradeView, nodeUpgradeSchema } from '@hoodcloud/contracts/http/nodes';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { newestFirst } from '../http/page-cursor.ts';
import { shownColumns, storedReason } from '../http/views.ts';
import { missedView } from './signing-view.ts';

/** One page of a node's upgrade history, newest first. */
export async function listNodeUpgrades(db: Db, nodeId: string, query: PageQuery): Promise<Page<NodeUpgradeView>> {
  return newestFirst(selectUpgrades(db, nodeId), 'rn', query, upgradeView);
}

function selectUpgrades(db: Db, nodeId: string) {
  return db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('rollouts as r', 'r.id', 'rn.rollout_id')
    .selectAll('rn')
    .select(['r.binary_name', 'r.target_version'])
    .select([sql<boolean>`jsonb_array_length(rn.log_tail) > 0`.as('has_log')])
    .where('rn.node_id', '=', nodeId);
}

type Row = Awaited<ReturnType<ReturnType<typeof selectUpgrades>['executeTakeFirstOrThrow']>>;

/** A rollback goes from the rollout's version back to the one before. */
function upgradeView(row: Row): NodeUpgradeView {
  const back = row.attempt_direction === 'rollback';
  return {
    ...shownColumns(nodeUpgradeSchema, row),
    from_version: back ? row.target_version : row.previous_version,
    to_version: back ? (row.previous_version ?? 'the version before') : row.target_version,
    direction: row.attempt_direction,
    phase: row.upgrade_phase,
    reason: storedReason(row.status_reason, row.status_reason_params),
    attempts: row.attempt_count,
    missed: missedView(row),
  };
}
