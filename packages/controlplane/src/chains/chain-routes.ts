import {
  type ChainView,
  chainListSchema,
  chainParamsSchema,
  chainSchema,
  manifestListSchema,
} from '@hoodcloud/contracts/http/chains';
import type { FastifyInstance } from 'fastify';
import { notFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import { type ChainSources, findChain, listChains, listManifests } from './chain-read-model.ts';

const tags = ['chains'];

/** Routes that show the current chain files and manifests, with the state of each chain's nodes. */
export function chainRoutes(sources: ChainSources): (api: FastifyInstance) => void {
  return (api) => {
    route(api, 'GET', '/chains', {
      scope: 'read',
      operationId: 'listChains',
      summary: 'List chains',
      description:
        'Returns every chain that has a profile or nodes, ordered by ID. An invalid chain file does not fail ' +
        'the request; its errors are listed in `problems`.',
      tags,
      response: { 200: chainListSchema },
      handler: async () => ({ items: await listChains(sources) }),
    });
    route(api, 'GET', '/chains/:id', {
      scope: 'read',
      operationId: 'getChain',
      summary: 'Get a chain',
      description:
        'Returns the chain’s current profile, node counts, block height and active rollout or group. Fails with ' +
        '404 if the chain has neither a profile nor nodes.',
      tags,
      params: chainParamsSchema,
      response: { 200: chainSchema },
      handler: ({ params }) => chainById(sources, params.id),
    });
    route(api, 'GET', '/chains/:id/manifests', {
      scope: 'read',
      operationId: 'listManifests',
      summary: 'List the upgrade manifests of a chain',
      description:
        'Returns every manifest file of the chain in the config directory. An invalid manifest, or one that ' +
        'lacks a required signature, is included with its errors in `problems`.',
      tags,
      params: chainParamsSchema,
      response: { 200: manifestListSchema },
      handler: async ({ params }) => {
        const items = await listManifests(sources, params.id);
        if (!items) throw notFound('chain', params.id);
        return { items };
      },
    });
  };
}

async function chainById(sources: ChainSources, id: string): Promise<ChainView> {
  const chain = await findChain(sources, id);
  if (!chain) throw notFound('chain', id);
  return chain;
}
