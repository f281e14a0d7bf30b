import { idParamsSchema, pageQuerySchema } from '@hoodcloud/contracts/common/fields';
import {
  createdEnrollmentTokenSchema,
  createEnrollmentTokenSchema,
  enrollmentTokenPageSchema,
  enrollmentTokenSchema,
} from '@hoodcloud/contracts/http/enrollment';
import { nodeSchema, updateNodeSchema } from '@hoodcloud/contracts/http/nodes';
import { controlRequestSchema } from '@hoodcloud/contracts/http/rollout-requests';
import type { FastifyInstance } from 'fastify';
import type { Database } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutation, mutationSchema } from '../http/mutation.ts';
import { orNotFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { nodeById } from '../nodes/node-read-model.ts';
import { updateNode } from '../nodes/update-node.ts';
import { approveNode, type PrepareChain } from './enroll-host.ts';
import { createEnrollmentToken, listEnrollmentTokens, revokeEnrollmentToken } from './enrollment-tokens.ts';
import { joinCommand, requireEndpoint } from './join-command.ts';
import { removeNode, requireIdle } from './remove-node.ts';

/** Routes for enrollment tokens, and for approving, updating and removing nodes. */
export function enrollmentRoutes(api: FastifyInstance, db: Database, prepareChain: PrepareChain): void {
  route(api, 'POST', '/enrollment-tokens', {
    scope: 'admin',
    operationId: 'createEnrollmentToken',
    summary: 'Create an enrollment token',
    description:
      'Creates a token with which hosts register their own nodes, and the shell command that does so. Both are ' +
      'returned only once. Fails with 422 `enrollment_unavailable` if hosts could not verify the gateway.',
    ...mutationSchema,
    body: createEnrollmentTokenSchema,
    response: { 200: createdEnrollmentTokenSchema, 201: createdEnrollmentTokenSchema },
    handler: mutation(
      db,
      201,
      async (tx, request) => {
        const endpoint = await requireEndpoint(tx, request.body.address);
        const created = { ...(await createEnrollmentToken(tx, request.body, actorOf(request))), ...endpoint };
        return { ...created, command: joinCommand(created) };
      },
      (created) => ({ ...created, token: '', command: '' }),
    ),
  });
  route(api, 'GET', '/enrollment-tokens', {
    scope: 'admin',
    operationId: 'listEnrollmentTokens',
    summary: 'List enrollment tokens',
    description: 'Returns one page of tokens in any status, newest first. Secrets are never returned.',
    querystring: pageQuerySchema,
    response: { 200: enrollmentTokenPageSchema },
    handler: ({ query }) => listEnrollmentTokens(db, query),
  });
  route(api, 'DELETE', '/enrollment-tokens/:id', {
    scope: 'admin',
    operationId: 'revokeEnrollmentToken',
    summary: 'Revoke an enrollment token',
    description: 'No further host can enroll with the token. Nodes that have enrolled are not affected.',
    params: idParamsSchema,
    ...mutationSchema,
    response: { 200: enrollmentTokenSchema },
    handler: mutation(db, 200, async (tx, request) =>
      orNotFound(
        await revokeEnrollmentToken(tx, request.params.id, actorOf(request)),
        'enrollment_token',
        request.params.id,
      ),
    ),
  });
  const change = {
    params: idParamsSchema,
    ...mutationSchema,
    body: controlRequestSchema,
    response: { 200: nodeSchema },
  };
  route(api, 'POST', '/nodes/:id/approve', {
    scope: 'admin',
    operationId: 'approveNode',
    summary: 'Approve a pending node',
    description:
      'Lets a node connect that enrolled with a token that requires approval. A new chain gets its profile ' +
      'now. Has no effect on a node that is not pending.',
    ...change,
    handler: mutation(db, 200, async (tx, request) => {
      const { params, body } = request;
      await approveNode(tx, prepareChain, params.id, { actor: actorOf(request), reason: body.reason });
      return nodeById(tx, params.id);
    }),
  });
  route(api, 'POST', '/nodes/:id/update', {
    scope: 'admin',
    operationId: 'updateNode',
    summary: 'Rename or relabel a node',
    description:
      'Changes the node’s name or labels. Its ID, credential and history stay. Fails with 409 if the name is ' +
      'taken. Labels decide which nodes may be down together, so they cannot be changed while a rollout is ' +
      'upgrading or has staged the node.',
    ...change,
    body: updateNodeSchema,
    handler: mutation(db, 200, async (tx, request) => {
      const { id, name } = await nodeById(tx, request.params.id);
      await updateNode(tx, id, request.body, actorOf(request));
      if (request.body.labels !== undefined) await requireIdle(tx, id, name, 'relabel');
      return nodeById(tx, id);
    }),
  });
  route(api, 'POST', '/nodes/:id/remove', {
    scope: 'admin',
    operationId: 'removeNode',
    summary: 'Remove a node',
    description:
      'Revokes the node’s credential, resolves its incidents and makes it `terminated`. Its history is kept, ' +
      'its name can be used again, and nothing changes on the host. Fails with 409 `node_busy` while a rollout ' +
      'is upgrading or has staged the node. Removing it again has no effect.',
    ...change,
    handler: mutation(db, 200, async (tx, request) => {
      const { params, body } = request;
      await removeNode(tx, params.id, { actor: actorOf(request), reason: body.reason });
      return nodeById(tx, params.id);
    }),
  });
}
