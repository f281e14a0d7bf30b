import { idParamsSchema, pageQuerySchema } from '@hoodcloud/contracts/common/fields';
import { holdNodeSchema, pinNodeSchema } from '@hoodcloud/contracts/http/node-holds';
import {
  createNodeSchema,
  fleetSummaryQuerySchema,
  fleetSummarySchema,
  joinTokenRequestSchema,
  joinTokenSchema,
  nameVersionSchema,
  nodeComponentParamsSchema,
  nodeDetailSchema,
  nodeListQuerySchema,
  nodePageSchema,
  nodeSchema,
  nodeUpgradePageSchema,
} from '@hoodcloud/contracts/http/nodes';
import { controlRequestSchema } from '@hoodcloud/contracts/http/rollout-requests';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Database, Db } from '../../db/database.ts';
import { actorOf } from '../../http/actor.ts';
import { mutate, mutation, mutationSchema } from '../../http/mutation.ts';
import { notFound } from '../../http/problem-error.ts';
import { route } from '../../http/route.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { fleetSummary } from '../../nodes/fleet-summary.ts';
import { nameByOperator } from '../../nodes/naming.ts';
import { holdNode, pinNode, releaseNode } from '../../nodes/node-holds.ts';
import { latestReadings } from '../../nodes/node-metrics.ts';
import { listNodes, nodeById } from '../../nodes/node-read-model.ts';
import { addNode, issueJoinToken } from '../../nodes/node-service.ts';
import { listNodeUpgrades } from '../../nodes/node-upgrades.ts';
import { explainNodeNow } from '../../rollouts/read/explain-node.ts';
import { addMonitoringRoutes } from './node-monitoring-routes.ts';

const ofNode = { params: idParamsSchema, ...mutationSchema, response: { 200: nodeSchema } };

/** Routes for nodes and their join tokens, holds, pins and versions. */
export function nodeRoutes(api: FastifyInstance, db: Database, chains: ChainFiles): void {
  addMonitoringRoutes(api, db);
  const keep = (
    request: FastifyRequest & { readonly params: { readonly id: string } },
    reply: FastifyReply,
    change: (tx: Db, nodeId: string) => Promise<void>,
  ) =>
    mutate(db, reply, 200, async (tx) => {
      const { id } = await nodeById(tx, request.params.id);
      await change(tx, id);
      return nodeById(tx, id);
    });
  route(api, 'GET', '/nodes', {
    scope: 'read',
    operationId: 'listNodes',
    summary: 'List nodes',
    description:
      'Returns one page of the nodes that match the filters, ordered by name, with their components, holds ' +
      'and pins.',
    querystring: nodeListQuerySchema,
    response: { 200: nodePageSchema },
    handler: ({ query }) => listNodes(db, query),
  });
  route(api, 'POST', '/nodes', {
    scope: 'admin',
    operationId: 'createNode',
    summary: 'Register a node',
    description:
      'Adds a node to a chain. The name must be unique, and the chain’s profile must define the node type. To ' +
      'connect its agent, create a join token next.',
    ...mutationSchema,
    body: createNodeSchema,
    response: { 200: nodeSchema, 201: nodeSchema },
    handler: mutation(db, 201, async (tx, request) =>
      nodeById(tx, await addNode(tx, chains, request.body, actorOf(request))),
    ),
  });
  route(api, 'GET', '/nodes/summary', {
    scope: 'read',
    operationId: 'getFleetSummary',
    summary: 'Get a summary of the fleet',
    description: 'Counts nodes by chain, state, zone and running version, for the whole fleet or one chain.',
    querystring: fleetSummaryQuerySchema,
    response: { 200: fleetSummarySchema },
    handler: ({ query }) => fleetSummary(db, query.chain_profile_id),
  });
  route(api, 'GET', '/nodes/:id/upgrades', {
    scope: 'read',
    operationId: 'listNodeUpgrades',
    summary: 'List the upgrade history of a node',
    description: 'Returns one page with an entry for each rollout that included the node, newest first.',
    params: idParamsSchema,
    querystring: pageQuerySchema,
    response: { 200: nodeUpgradePageSchema },
    handler: async ({ params, query }) => {
      const { id } = await nodeById(db, params.id);
      return listNodeUpgrades(db, id, query);
    },
  });
  route(api, 'GET', '/nodes/:id', {
    scope: 'read',
    operationId: 'getNode',
    summary: 'Get a node',
    description:
      'Returns the node with its components, holds and pins. `why` lists the reasons that explain its current ' +
      'state.',
    params: idParamsSchema,
    response: { 200: nodeDetailSchema },
    handler: async ({ params }) => {
      const node = await nodeById(db, params.id);
      return { ...node, ...(await latestReadings(db, node)), why: await explainNodeNow(db, chains, node) };
    },
  });
  route(api, 'POST', '/nodes/:id/join-token', {
    scope: 'admin',
    operationId: 'createJoinToken',
    summary: 'Create a join token',
    description:
      'Creates a single-use token that an agent exchanges for the node’s credential, and expires the node’s ' +
      'other unused tokens. Joining revokes the previous credential and lifts any quarantine. The token is ' +
      'returned only once: it is empty in a dry run and when a request is replayed by its Idempotency-Key.',
    params: idParamsSchema,
    ...mutationSchema,
    body: joinTokenRequestSchema,
    response: { 200: joinTokenSchema, 201: joinTokenSchema },
    handler: mutation(
      db,
      201,
      async (tx, request) => {
        const { id: nodeId } = await nodeById(tx, request.params.id);
        const { expires_in_seconds: expiresInSeconds, reason } = request.body;
        return issueJoinToken(tx, { nodeId, expiresInSeconds, reason, actor: actorOf(request) });
      },
      (view) => ({ ...view, join_token: '' }),
    ),
  });
  route(api, 'POST', '/nodes/:id/hold', {
    scope: 'operate',
    operationId: 'holdNode',
    summary: 'Hold a node',
    description:
      'Stops rollouts from starting an upgrade on the node until the hold expires or is released. A new hold ' +
      'replaces the previous one.',
    ...ofNode,
    body: holdNodeSchema,
    handler: (request, reply) => keep(request, reply, (tx, id) => holdNode(tx, id, request.body, actorOf(request))),
  });
  route(api, 'POST', '/nodes/:id/pin', {
    scope: 'operate',
    operationId: 'pinNode',
    summary: 'Pin a component to a version',
    description:
      'Stops rollouts from upgrading the component to any other version until the pin expires or is released. ' +
      'The version defaults to the one that is running. `binary_name` is required if the node has several ' +
      'components.',
    ...ofNode,
    body: pinNodeSchema,
    handler: (request, reply) => keep(request, reply, (tx, id) => pinNode(tx, id, request.body, actorOf(request))),
  });
  route(api, 'POST', '/nodes/:id/release', {
    scope: 'operate',
    operationId: 'releaseNode',
    summary: 'Release the holds and pins of a node',
    description:
      'Removes the node’s hold and all its pins, so that rollouts waiting for it can continue. Succeeds even ' +
      'if there are none.',
    ...ofNode,
    body: controlRequestSchema,
    handler: (request, reply) =>
      keep(request, reply, (tx, id) => releaseNode(tx, id, request.body.reason, actorOf(request))),
  });
  route(api, 'POST', '/nodes/:id/components/:binary/version', {
    scope: 'operate',
    operationId: 'nameVersion',
    summary: 'Record the running version of a component',
    description:
      'Records which version the component is running, for when no profile, manifest or earlier rollout has ' +
      'its checksum. Nothing changes on the host. Fails with 404 if the agent has not reported this ' +
      'component.',
    params: nodeComponentParamsSchema,
    ...mutationSchema,
    body: nameVersionSchema,
    response: { 200: nodeSchema },
    handler: mutation(db, 200, async (tx, request) => {
      const { id: nodeId, binary: binaryName } = request.params;
      await nodeById(tx, nodeId);
      const { version, reason } = request.body;
      const naming = { nodeId, binaryName, version, reason, actor: actorOf(request) };
      if (!(await nameByOperator(tx, naming))) throw notFound('component', binaryName);
      return nodeById(tx, nodeId);
    }),
  });
}
