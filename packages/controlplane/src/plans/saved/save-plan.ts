import { randomUUID } from 'node:crypto';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { SaveRolloutPlanRequest } from '@hoodcloud/contracts/http/rollout-plans';
import type { CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import type { PlanFacts } from '@hoodcloud/domain/plan/plan-differences';
import { sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import { appendEvent } from '../../events/append-event.ts';
import { prepareRollout, type RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import { RolloutRulesError } from '../../rollouts/store/rollout-errors.ts';
import { planView } from '../rollout-plan.ts';
import { planFacts } from './plan-facts.ts';

/** A plan that is about to be saved. */
export interface MadePlan {
  readonly rolloutId: string;
  readonly plan: RolloutPlanView;
  readonly facts: PlanFacts;
  /** What the request may leave to the manifest. */
  readonly implied: Pick<CreateRolloutRequest, 'strategy' | 'node_type' | 'node_types'>;
}

/**
 * Builds a plan to save. Call it outside a transaction, because it probes artifact URLs. An active rollout on the chain
 * is allowed, since a plan is often for the next one.
 * @throws RolloutRulesError when any other rule is broken
 */
export async function makePlan(
  db: Db,
  sources: RolloutSources,
  request: SaveRolloutPlanRequest['request'],
): Promise<MadePlan> {
  const rolloutId = randomUUID();
  const prepared = await prepareRollout(db, sources, request, rolloutId);
  const broken = prepared.violations.filter(({ rule }) => rule !== 5);
  if (broken.length > 0) throw new RolloutRulesError(broken);
  const plan = await planView(db, sources, prepared, { mayCreate: true, id: rolloutId });
  const { strategy, node_type, node_types } = prepared.draft.request;
  return { rolloutId, plan, facts: await planFacts(db, prepared), implied: { strategy, node_type, node_types } };
}

/** Saves it with its event. @returns its id */
export async function savePlan(
  tx: Db,
  { request, valid_for_ms, reason }: SaveRolloutPlanRequest,
  { rolloutId, plan, facts, implied }: MadePlan,
  actor: string,
): Promise<string> {
  const { id } = await tx
    .insertInto('rollout_plans')
    .values({
      chain_profile_id: request.chain_profile_id,
      request: json({ ...request, ...implied }),
      plan: json(plan),
      facts: json(facts),
      rollout_id: rolloutId,
      saved_by: actor,
      reason: reason ?? null,
      expires_at: sql<Date>`now() + ${valid_for_ms} * interval '1 millisecond'`,
    })
    .returning('id')
    .executeTakeFirstOrThrow();
  await appendEvent(tx, {
    kind: 'rollout_plan_saved',
    subjectType: 'rollout_plan',
    subjectId: id,
    actor,
    data: {
      chain_profile_id: request.chain_profile_id,
      target_version: plan.target_version,
      reason: reason ?? null,
    },
  });
  return id;
}
