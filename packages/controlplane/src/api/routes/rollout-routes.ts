import { idParamsSchema } from '@hoodcloud/contracts/common/fields';
import {
  rollbackPlanQuerySchema,
  rollbackPlanSchema,
  rollbackRequestSchema,
} from '@hoodcloud/contracts/http/rollback-plan';
import {
  rolloutBatchesSchema,
  rolloutNodeListQuerySchema,
  rolloutNodeLogsSchema,
  rolloutNodePageSchema,
  rolloutNodeParamsSchema,
} from '@hoodcloud/contracts/http/rollout-node-views';
import { rolloutPlanSchema } from '@hoodcloud/contracts/http/rollout-plan';
import { controlRequestSchema, createRolloutSchema } from '@hoodcloud/contracts/http/rollout-requests';
import {
  type RolloutDetail,
  rolloutDetailSchema,
  rolloutListQuerySchema,
  rolloutPageSchema,
} from '@hoodcloud/contracts/http/rollout-views';
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { Database } from '../../db/database.ts';
import { actorOf, mayCreate } from '../../http/actor.ts';
import { requireMatch } from '../../http/etag.ts';
import { conditionalMutationSchema, mutate, mutationSchema } from '../../http/mutation.ts';
import { orNotFound } from '../../http/problem-error.ts';
import { route } from '../../http/route.ts';
import { planRollback } from '../../plans/rollback-plan.ts';
import { planRollout } from '../../plans/rollout-plan.ts';
import { type ControlCall, requestControl } from '../../rollouts/control/request-control.ts';
import { createRollout } from '../../rollouts/create/create-rollout.ts';
import type { RolloutSources } from '../../rollouts/create/prepare-rollout.ts';
import { controlEtag } from '../../rollouts/read/control-etag.ts';
import { findRolloutNodeLogs, listRolloutNodes } from '../../rollouts/read/rollout-node-read-model.ts';
import {
  findRolloutBatches,
  listRollouts,
  type RolloutReadSources,
  requireRollout,
  rolloutById,
} from '../../rollouts/read/rollout-read-model.ts';
import { lockRollout } from '../../rollouts/store/rollout-row.ts';
import { CONTROL_DESCRIPTIONS } from './control-descriptions.ts';
import { addHistoryRoutes } from './rollout-history-routes.ts';

export interface RolloutRouteParts {
  readonly db: Database;
  readonly sources: RolloutSources;
  readonly reads: RolloutReadSources;
}

/** Controls of a whole rollout, keyed by the last path segment (spec "Rollout Endpoints"). */
const CONTROLS = {
  start: 'start',
  pause: 'pause',
  resume: 'resume',
  cancel: 'cancel',
  force: 'force',
  approve: 'approve_canary',
  rollback: 'rollback',
} as const;

/** Every endpoint of a rollout but its events. */
export function rolloutRoutes(api: FastifyInstance, parts: RolloutRouteParts): void {
  const { db, sources, reads } = parts;
  route(api, 'POST', '/rollouts', {
    scope: 'admin',
    operationId: 'createRollout',
    summary: 'Create a rollout',
    description:
      'Creates a pending rollout from a manifest (`upgrade_id`) or from the fields of the request. No node ' +
      'changes until the rollout is started. A chain can have only one active rollout or group, but an armed ' +
      'fork yields it to a rollout without a height, or to another release or client for the same fork. All ' +
      'validation errors are returned together. With `dry_run`, returns the plan (200) and creates nothing.',
    ...mutationSchema,
    body: createRolloutSchema,
    response: { 200: rolloutPlanSchema, 201: rolloutDetailSchema },
    handler: async (request, reply) => {
      if (request.query.dry_run) return planRollout(db, sources, request.body, { mayCreate: true });
      return mutate(db, reply, 201, async (tx) => {
        const id = await createRollout(tx, sources, request.body, actorOf(request));
        return rolloutById(tx, reads, id);
      });
    },
  });
  route(api, 'POST', '/rollouts/plan', {
    scope: 'read',
    operationId: 'planRollout',
    summary: 'Preview a rollout',
    description:
      'Returns what a rollout would do: batches, skipped nodes, config diffs, a time estimate and warnings. ' +
      'Nothing is changed. Broken rules are listed in `violations` and do not fail the request. Artifact ' +
      'URLs that do not come from a manifest are probed only if the caller may create rollouts.',
    body: createRolloutSchema,
    response: { 200: rolloutPlanSchema },
    handler: (request) => planRollout(db, sources, request.body, { mayCreate: mayCreate(request) }),
  });
  route(api, 'GET', '/rollouts', {
    scope: 'read',
    operationId: 'listRollouts',
    summary: 'List rollouts',
    description: 'Returns one page of rollouts, newest first, including those that are components of a group.',
    querystring: rolloutListQuerySchema,
    response: { 200: rolloutPageSchema },
    handler: ({ query }) => listRollouts(db, query),
  });
  route(api, 'GET', '/rollouts/:id', {
    scope: 'read',
    operationId: 'getRollout',
    summary: 'Get a rollout',
    description:
      'Returns the rollout with its progress, the reasons it is waiting and the actions that are currently ' +
      'allowed. Send the ETag as If-Match with an action to have it rejected if the status changed or ' +
      'someone else acted in the meantime. Node progress does not change the ETag.',
    params: idParamsSchema,
    response: { 200: rolloutDetailSchema },
    handler: async ({ params }, reply) => {
      const rollout = await rolloutById(db, reads, params.id);
      reply.header('etag', await controlEtag(db, 'rollouts', params.id));
      return rollout;
    },
  });
  route(api, 'GET', '/rollouts/:id/rollback-plan', {
    scope: 'read',
    operationId: 'planRollback',
    summary: 'Preview the rollback of a rollout',
    description:
      'Returns the nodes that a rollback would change, the risk to the chain data of each, and the hooks that ' +
      'would run. Nothing is changed. To learn whether the rollback is allowed now, request it with `dry_run`.',
    params: idParamsSchema,
    querystring: rollbackPlanQuerySchema,
    response: { 200: rollbackPlanSchema },
    handler: async ({ params, query }) => {
      await requireRollout(db, params.id);
      return planRollback(db, sources, { id: params.id }, query.keep_data);
    },
  });
  for (const [path, kind] of Object.entries(CONTROLS)) {
    route(api, 'POST', `/rollouts/:id/${path}`, {
      scope: path === 'force' ? 'admin' : 'operate',
      operationId: `${path}Rollout`,
      ...CONTROL_DESCRIPTIONS[path as keyof typeof CONTROLS],
      params: idParamsSchema,
      ...conditionalMutationSchema,
      body: kind === 'rollback' ? rollbackRequestSchema : controlRequestSchema,
      response: { 200: rolloutDetailSchema },
      handler: ({ params, body }, reply) =>
        order(parts, reply, { rolloutId: params.id, kind, reason: body.reason, terms: body }),
    });
  }
  route(api, 'GET', '/rollouts/:id/nodes', {
    scope: 'read',
    operationId: 'listRolloutNodes',
    summary: 'List the nodes of a rollout',
    description:
      'Returns one page of nodes with their status, current step and reasons, ordered by batch and then by ' +
      'name. Nodes skipped at the start have batch -1 and come last. The list is empty until the rollout ' +
      'has started and selected its nodes.',
    params: idParamsSchema,
    querystring: rolloutNodeListQuerySchema,
    response: { 200: rolloutNodePageSchema },
    handler: async ({ params, query }) => {
      await requireRollout(db, params.id);
      return listRolloutNodes(db, reads.chains, params.id, query);
    },
  });
  route(api, 'GET', '/rollouts/:id/batches', {
    scope: 'read',
    operationId: 'getRolloutBatches',
    summary: 'Get the progress of each batch',
    description:
      'Returns node counts by status for the batches of a rollout, without listing the nodes. An item can ' +
      'cover a range of consecutive batches.',
    params: idParamsSchema,
    response: { 200: rolloutBatchesSchema },
    handler: async ({ params }) => {
      await requireRollout(db, params.id);
      return findRolloutBatches(db, params.id);
    },
  });
  route(api, 'GET', '/rollouts/:id/nodes/:nodeId/logs', {
    scope: 'operate',
    operationId: 'getRolloutNodeLogs',
    summary: 'Get the log of a failed node',
    description:
      'Returns the last log lines that the agent collected when the upgrade failed on this node. If a local ' +
      'config edit blocked the upgrade and the chain allows it, the diff comes first. This is not a live ' +
      'log; `lines` is empty if nothing was collected.',
    params: rolloutNodeParamsSchema,
    response: { 200: rolloutNodeLogsSchema },
    handler: async ({ params }) =>
      orNotFound(await findRolloutNodeLogs(db, params.id, params.nodeId), 'rollout_node', params.nodeId),
  });
  for (const kind of ['retry', 'skip', 'force'] as const) {
    route(api, 'POST', `/rollouts/:id/nodes/:nodeId/${kind}`, {
      scope: kind === 'force' ? 'admin' : 'operate',
      operationId: `${kind}RolloutNode`,
      ...CONTROL_DESCRIPTIONS[kind === 'force' ? 'forceNode' : kind],
      params: rolloutNodeParamsSchema,
      ...conditionalMutationSchema,
      body: kind === 'retry' ? rollbackRequestSchema : controlRequestSchema,
      response: { 200: rolloutDetailSchema },
      handler: ({ params, body }, reply) =>
        order(parts, reply, { rolloutId: params.id, kind, nodeId: params.nodeId, reason: body.reason, terms: body }),
    });
  }
  addHistoryRoutes(api, parts.db);
}

/** Applies a control and returns the updated rollout. */
async function order(
  { db, sources, reads }: RolloutRouteParts,

  reply: FastifyReply,
  what: Omit<ControlCall, 'actor'>,
): Promise<RolloutDetail> {
  await requireRollout(db, what.rolloutId);
  return mutate(db, reply, 200, async (tx) => {
    await lockRollout(tx, what.rolloutId);
    requireMatch(reply.request, await controlEtag(tx, 'rollouts', what.rolloutId));
    await requestControl(tx, sources, { ...what, actor: actorOf(reply.request) });
    reply.header('etag', await controlEtag(tx, 'rollouts', what.rolloutId));
    return rolloutById(tx, reads, what.rolloutId);
  });
}
