import type { Page } from '@hoodcloud/contracts/common/fields';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import {
  type SavedPlanDetail,
  type SavedPlanListQuery,
  type SavedPlanView,
  savedPlanSchema,
} from '@hoodcloud/contracts/http/rollout-plans';
import { createRolloutSchema } from '@hoodcloud/contracts/http/rollout-requests';
import { type NamedNodeTypes, nodeTypeFields, nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import type { PlanFacts } from '@hoodcloud/domain/plan/plan-differences';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { newestFirst } from '../../http/page-cursor.ts';
import { notFound } from '../../http/problem-error.ts';
import { shownColumns } from '../../http/views.ts';
import type { RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import { comparePlan } from './start-plan.ts';

const STATE = sql<SavedPlanView['state']>`case when started_at is not null then 'started'
  when expires_at <= now() then 'expired' else 'saved' end`;

/** One page of saved plans, newest first. */
export async function listPlans(db: Db, query: SavedPlanListQuery): Promise<Page<SavedPlanView>> {
  let select = selectPlans(db);
  if (query.chain_profile_id) select = select.where('chain_profile_id', '=', query.chain_profile_id);
  if (query.state) select = select.where(STATE, '=', query.state);
  return newestFirst(select, 'rollout_plans', query, planSummary, 'asc');
}

/** One saved plan with what has changed since. @throws ProblemError 404 */
export async function planById(db: Db, sources: RolloutSources, id: string): Promise<SavedPlanDetail> {
  const row = await selectPlans(db).select(['plan', 'facts']).where('id', '=', id).executeTakeFirst();
  if (!row) throw notFound('rollout_plan', id);
  const request = createRolloutSchema.parse(row.request);
  const saved = { request, facts: row.facts as PlanFacts, rolloutId: row.rollout_id };
  const differences = row.state === 'saved' ? (await comparePlan(db, sources, saved)).differences : [];
  return { ...planSummary(row), plan: row.plan as RolloutPlanView, differences: [...differences] };
}

function selectPlans(db: Db) {
  return db.selectFrom('rollout_plans').select([
    'id',
    'chain_profile_id',
    'request',
    'rollout_id',
    'saved_by',
    'reason',
    'created_at',
    'expires_at',
    'started_by',
    'started_at',
    STATE.as('state'),
    sql<string | null>`plan->>'binary_name'`.as('binary_name'),
    sql<string | null>`plan->>'target_version'`.as('target_version'),
    sql<number>`coalesce((select sum(jsonb_array_length(batch->'nodes'))
        from jsonb_array_elements(plan->'batches') batch), 0)::int`.as('nodes'),
  ]);
}

type PlanRow = Awaited<ReturnType<ReturnType<typeof selectPlans>['executeTakeFirstOrThrow']>>;

function planSummary(row: PlanRow): SavedPlanView {
  const request = row.request as NamedNodeTypes & { readonly strategy: string };
  return {
    ...shownColumns(savedPlanSchema, row),
    ...nodeTypeFields(nodeTypesOf(request)),
    strategy: request.strategy,
    rollout_id: row.state === 'started' ? row.rollout_id : null,
  };
}
