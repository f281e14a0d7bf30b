import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  rollbackPlanQuerySchema,
  rollbackPlanSchema,
  rollbackRequestSchema,
} from '@hoodcloud/contracts/http/rollback-plan';
import {
  createRolloutGroupSchema,
  type RolloutGroupDetail,
  rolloutGroupDetailSchema,
  rolloutGroupListQuerySchema,
  rolloutGroupPageSchema,
  rolloutGroupPlanSchema,
  rolloutGroupStatusSchema,
  skipComponentSchema,
} from '@hoodcloud/contracts/http/rollout-groups';
import { controlRequestSchema } from '@hoodcloud/contracts/http/rollout-requests';
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { Database } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { requireMatch } from '../http/etag.ts';
import { conditionalMutationSchema, mutate, mutationSchema } from '../http/mutation.ts';
import { route } from '../http/route.ts';
import { planRollback } from '../plans/rollback-plan.ts';
import type { RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { controlEtag } from '../rollouts/read/control-etag.ts';
import { createGroup, planGroup } from './create-group.ts';
import { GROUP_CONTROL_DESCRIPTIONS } from './group-control-descriptions.ts';
import { findGroupStatus, groupById, listGroups, requireGroup } from './group-read-model.ts';
import { lockGroup } from './group-row.ts';
import { type GroupControlCall, requestGroupControl } from './request-group-control.ts';

export interface GroupRouteParts {
  readonly db: Database;
  readonly sources: RolloutSources;
}

/** Controls of a group by their last path segment (spec "Rollout Group Endpoints"). `skip` has a different body. */
const CONTROLS = ['stage', 'start', 'pause', 'resume', 'cancel', 'rollback'] as const;

/** Every endpoint of a group. */
export function groupRoutes(api: FastifyInstance, parts: GroupRouteParts): void {
  const { db, sources } = parts;
  route(api, 'POST', '/rollout-groups', {
    scope: 'admin',
    operationId: 'createRolloutGroup',
    summary: 'Create a rollout group',
    description:
      'Creates a pending group that upgrades several binaries of a chain, one after the other. Manifests ' +
      'and templates are read now, so later changes to them do not affect the group. A chain can have only ' +
      'one active rollout or group. With `dry_run`, returns the plan (200) and creates nothing.',
    ...mutationSchema,
    body: createRolloutGroupSchema,
    response: { 200: rolloutGroupPlanSchema, 201: rolloutGroupDetailSchema },
    handler: async (request, reply) => {
      if (request.query.dry_run) return planGroup(db, sources, request.body);
      return mutate(db, reply, 201, async (tx) =>
        groupById(tx, await createGroup(tx, sources, request.body, actorOf(request))),
      );
    },
  });
  route(api, 'GET', '/rollout-groups', {
    scope: 'read',
    operationId: 'listRolloutGroups',
    summary: 'List rollout groups',
    description: 'Returns one page of rollout groups, newest first.',
    querystring: rolloutGroupListQuerySchema,
    response: { 200: rolloutGroupPageSchema },
    handler: ({ query }) => listGroups(db, query),
  });
  route(api, 'GET', '/rollout-groups/:id', {
    scope: 'read',
    operationId: 'getRolloutGroup',
    summary: 'Get a rollout group',
    description:
      'Returns the group with the rollouts of the components that have started, the reasons it is waiting ' +
      'and the actions that are currently allowed. Send the ETag as If-Match with an action to have it ' +
      'rejected if the status changed or someone else acted in the meantime.',
    params: idParamsSchema,
    response: { 200: rolloutGroupDetailSchema },
    handler: async ({ params }, reply) => {
      const group = await groupById(db, params.id);
      reply.header('etag', await controlEtag(db, 'rollout_groups', params.id));
      return group;
    },
  });
  route(api, 'GET', '/rollout-groups/:id/status', {
    scope: 'read',
    operationId: 'getRolloutGroupStatus',
    summary: 'Get the progress of a rollout group',
    description:
      'Returns the status of the group and the node counts of every component, including components that ' +
      'have not started.',
    params: idParamsSchema,
    response: { 200: rolloutGroupStatusSchema },
    handler: ({ params }) => findGroupStatus(db, params.id),
  });
  route(api, 'GET', '/rollout-groups/:id/rollback-plan', {
    scope: 'read',
    operationId: 'planGroupRollback',
    summary: 'Preview the rollback of a group',
    description:
      'Returns the nodes that a rollback would change, the risk to the chain data of each, and the hooks that ' +
      'would run. Nothing is changed. To learn whether the rollback is allowed now, request it with `dry_run`.',
    params: idParamsSchema,
    querystring: rollbackPlanQuerySchema,
    response: { 200: rollbackPlanSchema },
    handler: async ({ params, query }) => {
      await requireGroup(db, params.id);
      return planRollback(db, sources, { group_id: params.id }, query.keep_data);
    },
  });
  const answers = { params: idParamsSchema, ...conditionalMutationSchema, response: { 200: rolloutGroupDetailSchema } };
  for (const kind of CONTROLS) {
    route(api, 'POST', `/rollout-groups/:id/${kind}`, {
      scope: 'operate',
      operationId: `${kind}RolloutGroup`,
      ...GROUP_CONTROL_DESCRIPTIONS[kind],
      body: kind === 'rollback' ? rollbackRequestSchema : controlRequestSchema,
      ...answers,
      handler: ({ params, body }, reply) =>
        order(parts, reply, { groupId: params.id, kind, reason: body.reason, terms: body }),
    });
  }
  route(api, 'POST', '/rollout-groups/:id/skip', {
    scope: 'operate',
    operationId: 'skipRolloutGroupComponent',
    ...GROUP_CONTROL_DESCRIPTIONS.skip,
    body: skipComponentSchema,
    ...answers,
    handler: ({ params, body }, reply) =>
      order(parts, reply, {
        groupId: params.id,
        kind: 'skip',
        componentIndex: body.component_index,
        reason: body.reason,
      }),
  });
}

/** Applies a control and returns the updated group. */
async function order(
  { db, sources }: GroupRouteParts,

  reply: FastifyReply,
  what: Omit<GroupControlCall, 'actor'>,
): Promise<RolloutGroupDetail> {
  await requireGroup(db, what.groupId);
  return mutate(db, reply, 200, async (tx) => {
    await lockGroup(tx, what.groupId);
    requireMatch(reply.request, await controlEtag(tx, 'rollout_groups', what.groupId));
    await requestGroupControl(tx, sources.targets, { ...what, actor: actorOf(reply.request) });
    reply.header('etag', await controlEtag(tx, 'rollout_groups', what.groupId));
    return groupById(tx, what.groupId);
  });
}
