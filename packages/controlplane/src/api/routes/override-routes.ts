import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import { overrideRequestSchema, rolloutOverridesSchema } from '@hoodcloud/contracts/http/policies';
import type { FastifyInstance } from 'fastify';
import type { Database } from '../../db/database.ts';
import { actorOf } from '../../http/actor.ts';
import { mutate, mutationSchema } from '../../http/mutation.ts';
import { route } from '../../http/route.ts';
import { overrideRule, overridesOf } from '../../rollouts/control/rule-overrides.ts';
import { requireRollout } from '../../rollouts/read/rollout-read-model.ts';
import type { ChainLimits } from '../../rollouts/snapshot/load-rollout-snapshot.ts';
import { lockRollout } from '../../rollouts/store/rollout-row.ts';

/** `GET|POST /rollouts/{id}/overrides`: rule overrides for one rollout. */
export function overrideRoutes(api: FastifyInstance, db: Database, chains: ChainLimits): void {
  route(api, 'GET', '/rollouts/:id/overrides', {
    scope: 'read',
    operationId: 'listRolloutOverrides',
    summary: 'List the rule overrides of a rollout',
    description:
      'Returns every override of the rollout, including expired ones. `holding` lists the rules that ' +
      'currently block the rollout and can be overridden.',
    tags: ['policies'],
    params: idParamsSchema,
    response: { 200: rolloutOverridesSchema },
    handler: async ({ params: { id } }) => {
      await requireRollout(db, id);
      return overridesOf(db, chains, id);
    },
  });
  route(api, 'POST', '/rollouts/:id/overrides', {
    scope: 'override',
    operationId: 'overrideRule',
    summary: 'Override a rule for a rollout',
    description:
      'Exempts this rollout from one rule until the override expires. The rule must be blocking the rollout ' +
      'now (`rule_holds_nothing` otherwise). If the rule requires two people, the override takes effect ' +
      'only when a second person has sent it too.',
    tags: ['policies'],
    params: idParamsSchema,
    ...mutationSchema,
    body: overrideRequestSchema,
    response: { 200: rolloutOverridesSchema, 201: rolloutOverridesSchema },
    handler: async (request, reply) => {
      const { id } = request.params;
      await requireRollout(db, id);
      return mutate(db, reply, 201, async (tx) => {
        await lockRollout(tx, id);
        const { rule, reason, expires_in_seconds: expiresInSeconds } = request.body;
        await overrideRule(tx, chains, { rolloutId: id, rule, reason, expiresInSeconds, actor: actorOf(request) });
        return overridesOf(tx, chains, id);
      });
    },
  });
}
