import type { Page, ReasonView } from '@hoodcloud/contracts/common/fields';
import {
  type RolloutNodeListQuery,
  type RolloutNodeLogs,
  type RolloutNodeView,
  rolloutNodeSchema,
} from '@hoodcloud/contracts/http/rollout-node-views';
import { failureClassOf } from '@hoodcloud/domain/attempt/failure-class';
import { problemOf } from '@hoodcloud/domain/node-health/node-conditions';
import { isFailure } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import { sql } from 'kysely';
import { containsText, type Db } from '../../db/database.ts';
import { decodeCursor, toPage } from '../../http/page-cursor.ts';
import { reasonView, shownColumns, storedReason, storedReasons, timestampOrNull } from '../../http/views.ts';
import { isOnline } from '../../nodes/liveness.ts';
import { isAmong, loadUnwell } from '../../nodes/node-conditions.ts';
import { missedView } from '../../nodes/signing-view.ts';
import type { ChainLimits } from '../snapshot/load-rollout-snapshot.ts';
import { nodeFacts } from '../snapshot/rollout-facts.ts';
import { explainNodes } from './explain-nodes.ts';
import { BATCH_ORDER, type RolloutNodeRow, selectNodes } from './select-nodes.ts';

/** One page of a rollout's nodes, batch by batch, in the order of their names. */
export async function listRolloutNodes(
  db: Db,
  chains: ChainLimits,
  rolloutId: string,
  filter: RolloutNodeListQuery,
): Promise<Page<RolloutNodeView>> {
  const page = idsOfPage(db, rolloutId, filter);
  const select = selectNodes(db, rolloutId).where('rn.id', 'in', page).orderBy(BATCH_ORDER).orderBy('n.name');
  const now = new Date();
  const rows = await select.execute();
  const why = await explainNodes(db, chains, { rolloutId, rows, now });
  const problems = await problemsOf(db, rows, now);
  return toPage(
    rows,
    filter.limit,
    (row) => ({ ...nodeView(row, why.get(row.node_id) ?? [], now), problem: problems.get(row.node_id) ?? null }),
    (row) => [row.batch_order, row.node_name],
  );
}

/** By node ID. A regression takes time to show, and a node that was left stopped has no watch that could find one. */
async function problemsOf(db: Db, rows: readonly RolloutNodeRow[], now: Date): Promise<Map<string, ReasonView>> {
  const unproven = rows
    .filter((row) => row.status === 'succeeded' && row.has_release && (row.watch_until !== null || row.left_stopped))
    .map(({ node_id }) => node_id);
  const problems = new Map<string, ReasonView>();
  if (unproven.length === 0) return problems;
  for (const [id, { conditions }] of await loadUnwell(db, now, isAmong(unproven))) {
    const problem = problemOf(conditions);
    if (problem && problem.code !== 'component_stopped') problems.set(id, reasonView(problem));
  }
  return problems;
}

/** Selects the page's rows first, because looking up commands and health checks for 10,000 rows is expensive. */
function idsOfPage(db: Db, rolloutId: string, filter: RolloutNodeListQuery) {
  let select = db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .select('rn.id')
    .where('rn.rollout_id', '=', rolloutId)
    .orderBy(BATCH_ORDER)
    .orderBy('n.name')
    .limit(filter.limit + 1);
  if (filter.status) select = select.where('rn.status', '=', filter.status);
  if (filter.node_id) select = select.where('rn.node_id', 'in', filter.node_id);
  if (filter.name) select = select.where(containsText('n.name', filter.name));
  if (filter.batch !== undefined) select = select.where('rn.batch_index', '=', filter.batch);
  if (filter.cursor) {
    const [batch, name] = decodeCursor(filter.cursor, ['number', 'text']);
    select = select.where(sql<boolean>`(${BATCH_ORDER}, n.name) > (${Number(batch)}::int, ${name}::varchar)`);
  }
  return select;
}

/** Last lines of the version that failed on the node; null when the node is not in the rollout. */
export async function findRolloutNodeLogs(db: Db, rolloutId: string, nodeId: string): Promise<RolloutNodeLogs | null> {
  const row = await db
    .selectFrom('rollout_nodes as rn')
    .innerJoin('nodes as n', 'n.id', 'rn.node_id')
    .select(['n.name', 'rn.log_tail'])
    .where('rn.rollout_id', '=', rolloutId)
    .where('rn.node_id', '=', nodeId)
    .executeTakeFirst();
  return row ? { node_id: nodeId, node_name: row.name, lines: row.log_tail as string[] } : null;
}

function nodeView(row: RolloutNodeRow, why: readonly ReasonView[], now: Date): RolloutNodeView {
  return {
    ...shownColumns(rolloutNodeSchema, row),
    online: isOnline(row.last_heartbeat_at, now),
    status_reason: storedReason(row.status_reason, row.status_reason_params),
    command: commandView(row),
    staged: stagedView(row),
    health_reasons: storedReasons(row.health_reasons),
    why: [...why],
    failure_class: isFailure(nodeFacts(row)) ? failureClassOf(row.status_reason, row.error_code) : null,
    late_result: row.late_result ?? null,
    missed: missedView(row),
    watched_until: timestampOrNull(row.watch_until),
    regression: row.status === 'succeeded' && row.regressed_at ? (storedReasons([row.watch_reason])[0] ?? null) : null,
  };
}

/** The node's staging state; null when the rollout does not stage. */
function stagedView(row: RolloutNodeRow): RolloutNodeView['staged'] {
  if (!row.stage && row.stage_goal === null) return null;
  const { stage_goal: goal, stage_state: state, stage_error: error } = row;
  return { goal, state, error, changed_at: timestampOrNull(row.stage_changed_at) };
}

/** The progress of the node's latest command; null when none was sent. */
function commandView(row: RolloutNodeRow): RolloutNodeView['command'] {
  if (row.operation === null || row.command_status === null) return null;
  return {
    operation: row.operation,
    status: row.command_status,
    action_index: row.action_index,
    action_name: row.action_name,
    progress_pct: row.progress_pct,
    note: row.progress_note,
    at: timestampOrNull(row.progress_at),
  };
}
