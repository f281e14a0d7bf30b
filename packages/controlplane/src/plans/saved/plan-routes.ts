import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  savedPlanDetailSchema,
  savedPlanListQuerySchema,
  savedPlanPageSchema,
  saveRolloutPlanSchema,
} from '@hoodcloud/contracts/http/rollout-plans';
import { controlRequestSchema } from '@hoodcloud/contracts/http/rollout-requests';
import { rolloutDetailSchema } from '@hoodcloud/contracts/http/rollout-views';
import type { FastifyInstance } from 'fastify';
import type { Database } from '../../db/database.ts';
import { actorOf } from '../../http/actor.ts';
import { mutate, mutation, mutationSchema } from '../../http/mutation.ts';
import { route } from '../../http/route.ts';
import type { RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import { type RolloutReadSources, rolloutById } from '../../rollouts/read/rollout-read-model.ts';
import { makePlan, savePlan } from './save-plan.ts';
import { listPlans, planById } from './saved-plan-read-model.ts';
import { startPlan } from './start-plan.ts';

export interface PlanRouteParts {
  readonly db: Database;
  readonly sources: RolloutSources;
  readonly reads: RolloutReadSources;
}

/** `POST|GET /rollout-plans`, `GET /rollout-plans/{id}`, `POST /rollout-plans/{id}/start`. */
export function planRoutes(api: FastifyInstance, { db, sources, reads }: PlanRouteParts): void {
  route(api, 'POST', '/rollout-plans', {
    scope: 'admin',
    operationId: 'saveRolloutPlan',
    summary: 'Save a rollout plan',
    description:
      'Plans a rollout and stores the plan so that it can be reviewed and started before it expires. The ' +
      'request must pass every rule for creating a rollout, except that another rollout may be active on ' +
      'the chain. Saving a plan does not reserve the chain.',
    ...mutationSchema,
    body: saveRolloutPlanSchema,
    response: { 200: savedPlanDetailSchema, 201: savedPlanDetailSchema },
    handler: async (request, reply) => {
      const made = await makePlan(db, sources, request.body.request);
      return mutate(db, reply, 201, async (tx) =>
        planById(tx, sources, await savePlan(tx, request.body, made, actorOf(request))),
      );
    },
  });
  route(api, 'GET', '/rollout-plans', {
    scope: 'read',
    operationId: 'listRolloutPlans',
    summary: 'List saved plans',
    description: 'Returns one page of saved plans, newest first, including started and expired ones.',
    querystring: savedPlanListQuerySchema,
    response: { 200: savedPlanPageSchema },
    handler: ({ query }) => listPlans(db, query),
  });
  route(api, 'GET', '/rollout-plans/:id', {
    scope: 'read',
    operationId: 'getRolloutPlan',
    summary: 'Get a saved plan',
    description:
      'Returns the plan as it was saved. While its state is `saved`, `differences` lists what has changed ' +
      'since; any difference prevents it from being started.',
    params: idParamsSchema,
    response: { 200: savedPlanDetailSchema },
    handler: ({ params }) => planById(db, sources, params.id),
  });
  route(api, 'POST', '/rollout-plans/:id/start', {
    scope: 'admin',
    operationId: 'startRolloutPlan',
    summary: 'Start a saved plan',
    description:
      'Creates the planned rollout and starts it, for exactly the nodes in the plan. Rejected if the plan ' +
      'has expired (`plan_expired`), was already started (`plan_started`) or no longer matches the nodes, ' +
      'manifest or configs (`plan_changed`), or if another rollout or group is active on the chain.',
    params: idParamsSchema,
    ...mutationSchema,
    body: controlRequestSchema,
    response: { 200: rolloutDetailSchema, 201: rolloutDetailSchema },
    handler: mutation(db, 201, async (tx, request) => {
      const order = { planId: request.params.id, actor: actorOf(request), reason: request.body.reason };
      return rolloutById(tx, reads, await startPlan(tx, sources, order));
    }),
  });
}
