import type { Page, ReasonView } from '@hoodcloud/contracts/common/fields';
import {
  type ComponentProgress,
  type RolloutGroupDetail,
  type RolloutGroupStatusView,
  type RolloutGroupView,
  type rolloutGroupListQuerySchema,
  rolloutGroupSchema,
} from '@hoodcloud/contracts/http/rollout-groups';
import { explainGroup } from '@hoodcloud/domain/explain/explain-group';
import { holdsSomeNodes, isWaitingReason } from '@hoodcloud/domain/explain/waiting-reasons';
import { groupControlVerdict } from '@hoodcloud/domain/group/group-control-verdict';
import type { GroupSnapshot } from '@hoodcloud/domain/group/group-snapshot';
import { groupSucceeded } from '@hoodcloud/domain/group/group-succeeded';
import { rolloutConditions } from '@hoodcloud/domain/rollout/decide/rollout-conditions';
import { effectiveGroupControls, ROLLOUT_GROUP_CONTROLS } from '@hoodcloud/domain/state/rollout-group-control';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { z } from 'zod';
import type { Db } from '../db/database.ts';
import { newestFirst } from '../http/page-cursor.ts';
import { orNotFound } from '../http/problem-error.ts';
import {
  conditionView,
  reasonView,
  shownColumns,
  storedReason,
  storedReasons,
  timestamp,
  waitingView,
} from '../http/views.ts';
import {
  type OutcomeRow,
  outcomeFacts,
  rolloutConditionViews,
  selectOutcomes,
} from '../rollouts/read/outcome-facts.ts';
import { rolloutView } from '../rollouts/read/rollout-read-model.ts';
import { nameNodesIn } from '../rollouts/store/name-nodes.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';
import { type GroupRow, type StoredComponent, storedComponents } from './group-row.ts';
import { componentRollouts, loadGroupControls, loadGroupSnapshot } from './load-group-snapshot.ts';

export type ComponentReadiness = Pick<ComponentProgress, 'staging' | 'blocked_by'>;

const OF_CANARIES: readonly string[] = ['canary_observation', 'waiting_for_approval'];

type GroupFilter = z.infer<typeof rolloutGroupListQuerySchema>;

/** One page of groups, newest first. */
export async function listGroups(db: Db, filter: GroupFilter): Promise<Page<RolloutGroupView>> {
  let select = db.selectFrom('rollout_groups').selectAll();
  if (filter.chain_profile_id) select = select.where('chain_profile_id', '=', filter.chain_profile_id);
  if (filter.status) select = select.where('status', '=', filter.status);
  const page = await newestFirst(select, 'rollout_groups', filter, (row): GroupRow => row, 'asc');
  const ids = page.items.map(({ id }) => id);
  const rollouts = await selectOutcomes(db).where(sql<boolean>`group_id = any(${ids}::uuid[])`).execute();
  return { ...page, items: page.items.map((row) => groupView(row, rollouts)) };
}

/** One group in full. @throws ProblemError 404 */
export async function groupById(db: Db, id: string): Promise<RolloutGroupDetail> {
  const row = await requireGroup(db, id);
  const rollouts = [...(await componentRollouts(db, id)).values()];
  rollouts.sort((a, b) => a.component_index - b.component_index);
  const snapshot = await loadGroupSnapshot(db, row, Date.now());
  return {
    ...groupView(row, rollouts),
    why: await reasonsFor(db, snapshot),
    rollouts: rollouts.map(rolloutView),
    legal_controls: ROLLOUT_GROUP_CONTROLS.filter((kind) => groupControlVerdict(kind, snapshot).legal),
  };
}

/** Its status with the progress of each component. @throws ProblemError 404 */
export async function findGroupStatus(db: Db, id: string): Promise<RolloutGroupStatusView> {
  const row = await requireGroup(db, id);
  const { skips } = effectiveGroupControls(await loadGroupControls(db, id));
  const rollouts = await componentRollouts(db, id);
  const { status, status_reason, conditions, direction, failure_policy, waiting } = groupView(row, [
    ...rollouts.values(),
  ]);
  const components: ComponentProgress[] = [];
  for (const component of storedComponents(row.component_order)) {
    const rollout = rollouts.get(component.component_index);
    const progress = progressOf(component, rollout, skips.has(component.component_index));
    components.push({ ...progress, ...(await componentReadiness(db, rollout)) });
  }
  const why = await reasonsFor(db, await loadGroupSnapshot(db, row, Date.now()));
  return { id, status, status_reason, conditions, direction, failure_policy, waiting, why, components };
}

async function reasonsFor(db: Db, snapshot: GroupSnapshot): Promise<ReasonView[]> {
  return (await nameNodesIn(db, explainGroup(snapshot, Date.now()))).map(reasonView);
}

/** @throws ProblemError 404 */
export async function requireGroup(db: Db, id: string): Promise<GroupRow> {
  const row = await db.selectFrom('rollout_groups').selectAll().where('id', '=', id).executeTakeFirst();
  return orNotFound(row, 'rollout_group', id);
}

function componentView({ component_index, binary_name, draft }: StoredComponent) {
  const { request, upgrade } = draft;
  return {
    component_index,
    binary_name,
    upgrade_id: request.upgrade_id ?? null,
    source_version: request.source_version ?? null,
    target_version: upgrade.target_version ?? '',
    strategy: request.strategy,
    start_at: request.start_at === undefined ? null : timestamp(new Date(request.start_at)),
    start_at_height: request.start_at_height ?? null,
    windows: request.windows ?? null,
  };
}

function progressOf(
  component: StoredComponent,
  row: OutcomeRow | undefined,
  skipped: boolean,
): Omit<ComponentProgress, keyof ComponentReadiness> {
  return {
    ...componentView(component),
    rollout_id: row?.id ?? null,
    status: row?.status ?? null,
    status_reason: row ? storedReason(row.status_reason, row.status_reason_params) : null,
    direction: row?.direction ?? 'upgrade',
    skipped,
    ...(row && { conditions: rolloutConditionViews(outcomeFacts(row)) }),
    total_nodes: row?.total_nodes ?? 0,
    succeeded_nodes: row?.succeeded_nodes ?? 0,
    failed_nodes: row?.failed_nodes ?? 0,
    pending_nodes: row?.pending_nodes ?? 0,
    skipped_nodes: row?.skipped_nodes ?? 0,
  };
}

function groupView(row: GroupRow, rollouts: readonly OutcomeRow[]): RolloutGroupView {
  const why = storedReason(row.status_reason, row.status_reason_params);
  const components = storedComponents(row.component_order);
  const outcomes = components.map(({ component_index: index }) => {
    const rollout = rollouts.find((one) => one.group_id === row.id && one.component_index === index);
    return rollout ? rolloutConditions(outcomeFacts(rollout)).Succeeded : null;
  });
  return {
    ...shownColumns(rolloutGroupSchema, row),
    status_reason: why,
    conditions: [conditionView('Succeeded', groupSucceeded(row.status, why, outcomes))],
    component_order: components.map(componentView),
    desired_versions: row.desired_versions as Record<string, string>,
    waiting: waitingView(row.last_decision),
  };
}

/** How far a component is staged, and what keeps its nodes from starting. */
async function componentReadiness(db: Db, rollout: RolloutRow | undefined): Promise<ComponentReadiness> {
  if (rollout === undefined || isEndedRollout(rollout.status)) return { staging: null, blocked_by: [] };
  const decision = rollout.last_decision as { readonly reasons?: unknown } | null;
  return {
    staging: rollout.stage && rollout.direction === 'upgrade' ? await countStaged(db, rollout.id) : null,
    blocked_by: storedReasons(decision?.reasons).filter(
      ({ code }) => isWaitingReason(code) && (holdsSomeNodes(code) || OF_CANARIES.includes(code)),
    ),
  };
}

async function countStaged(db: Db, rolloutId: string): Promise<ComponentProgress['staging']> {
  const { rows } = await sql<NonNullable<ComponentProgress['staging']>>`
    select count(*)::int as nodes,
           (count(*) filter (where stage_state in ('staged', 'armed', 'activated')))::int as staged,
           (count(*) filter (where stage_state = 'not_ready'))::int as not_ready
      from rollout_nodes where rollout_id = ${rolloutId} and status = 'pending' having count(*) > 0`.execute(db);
  return rows[0] ?? null;
}
