import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { type CreateRolloutBody, createRolloutSchema } from '@hoodcloud/contracts/http/rollout-requests';
import { type PlanFacts, planDifferences } from '@hoodcloud/domain/plan/plan-differences';
import { TemplateError } from '../../config-rendering/go-template-renderer.ts';
import { type Db, databaseNow } from '../../db/database.ts';
import { appendEvent } from '../../events/append-event.ts';
import { notFound } from '../../http/problem-error.ts';
import { ConfigFileNotFoundError } from '../../manifests/config-dir.ts';
import { requestControl } from '../../rollouts/control/request-control.ts';
import { createPrepared } from '../../rollouts/create/create-rollout.ts';
import { type PreparedRollout, prepareRollout, type RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import { FieldsError } from '../../rollouts/store/rollout-errors.ts';
import { planFacts } from './plan-facts.ts';

/** A saved plan as its start reads it. */
export interface SavedPlanRow {
  readonly id: string;
  readonly request: CreateRolloutBody;
  readonly facts: PlanFacts;
  readonly rolloutId: string;
  readonly savedBy: string;
  readonly expiresAt: Date;
  readonly startedAt: Date | null;
}

export interface PlanStart {
  readonly planId: string;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/**
 * Creates and starts the rollout of a saved plan in the caller's transaction, provided the plan's facts are unchanged.
 * The rollout covers only the planned nodes, even if others join later.
 * @returns the rollout's id
 * @throws FieldsError with every difference; RolloutActiveError when the chain is taken; as `requestControl`
 */
export async function startPlan(tx: Db, sources: RolloutSources, order: PlanStart): Promise<string> {
  const plan = await lockPlan(tx, order.planId);
  await refuseOver(tx, plan);
  const { prepared, differences } = await comparePlan(tx, sources, plan);
  if (prepared === null || differences.length > 0) throw changed(differences);
  const { actor, reason } = order;
  const { rolloutId } = plan;
  await createPrepared(tx, onlyPlanned(prepared, plan), { id: rolloutId, actor });
  await requestControl(tx, sources, { rolloutId, kind: 'start', actor, reason });
  await tx
    .updateTable('rollout_plans')
    .set({ started_by: actor, started_at: new Date(await databaseNow(tx)) })
    .where('id', '=', plan.id)
    .execute();
  await appendEvent(tx, {
    kind: 'rollout_plan_started',
    subjectType: 'rollout_plan',
    subjectId: plan.id,
    rolloutId,
    actor,
    data: { saved_by: plan.savedBy, reason: reason ?? null },
  });
  return rolloutId;
}

export interface Comparison {
  /** Null when the request can no longer be planned at all. */
  readonly prepared: PreparedRollout | null;
  readonly differences: readonly FieldError[];
}

/** What has changed since the plan was saved. */
export async function comparePlan(
  db: Db,
  sources: RolloutSources,
  { request, rolloutId, facts }: Pick<SavedPlanRow, 'request' | 'rolloutId' | 'facts'>,
): Promise<Comparison> {
  try {
    const prepared = await prepareRollout(db, sources, request, rolloutId);
    return { prepared, differences: planDifferences(facts, await planFacts(db, prepared)) };
  } catch (error) {
    const gone = error instanceof ConfigFileNotFoundError || error instanceof TemplateError;
    if (gone) return { prepared: null, differences: [{ field: '', code: error.code, message: error.message }] };
    if (!(error instanceof FileFormatError)) throw error;
    const { code } = error;
    return { prepared: null, differences: error.problems.map((message) => ({ field: '', code, message })) };
  }
}

async function refuseOver(tx: Db, { startedAt, expiresAt, rolloutId }: SavedPlanRow): Promise<void> {
  if (startedAt !== null) {
    const message = `The plan was already started as rollout ${rolloutId}: save another one.`;
    throw new FieldsError('plan_started', message, [], { rollout_id: rolloutId });
  }
  if (expiresAt.getTime() > (await databaseNow(tx))) return;
  throw new FieldsError('plan_expired', `The plan expired at ${expiresAt.toISOString()}: plan again and save it.`, []);
}

function changed(errors: readonly FieldError[]): FieldsError {
  const what = errors.length === 1 ? 'One thing has' : `${errors.length} things have`;
  return new FieldsError('plan_changed', `${what} changed since the plan was saved; plan again.`, errors);
}

function onlyPlanned(prepared: PreparedRollout, { facts }: SavedPlanRow): PreparedRollout {
  const request = { ...prepared.draft.request, node_ids: Object.keys(facts.nodes) };
  return { ...prepared, draft: { ...prepared.draft, request } };
}

/** Locks a plan, so that it is started once. @throws ProblemError 404 when there is none */
async function lockPlan(tx: Db, id: string): Promise<SavedPlanRow> {
  const row = await tx
    .selectFrom('rollout_plans')
    .select(['id', 'request', 'facts', 'rollout_id as rolloutId'])
    .select(['saved_by as savedBy', 'expires_at as expiresAt', 'started_at as startedAt'])
    .where('id', '=', id)
    .forNoKeyUpdate()
    .executeTakeFirst();
  if (!row) throw notFound('rollout_plan', id);
  return { ...row, request: createRolloutSchema.parse(row.request), facts: row.facts as PlanFacts };
}
