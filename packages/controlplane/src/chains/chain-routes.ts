import {
  type ChainView,
  chainListSchema,
  chainParamsSchema,
  chainSchema,
  manifestListSchema,
} from '@hoodcloud/contracts/http/chains';
import type { FastifyInstance } from 'fastify';
import { notFound } from '../http/problem-error.ts';
import { needs } from '../http/route-scope.ts';
import { typedRoutes } from '../http/typed-routes.ts';
import { type ChainSources, findChain, listChains, listManifests } from './chain-read-model.ts';

const tags = ['chains'];

/** Routes that show the current chain files and manifests, with the state of each chain's nodes. */
export function chainRoutes(sources: ChainSources): (api: FastifyInstance) => void {
  return (api) => {
    const routes = typedRoutes(api);
    routes.get(
      '/chains',
      {
        ...needs('read'),
        schema: {
          operationId: 'listChains',
          summary: 'List chains',
          description:
            'Returns every chain that has a profile or nodes, ordered by ID. An invalid chain file does not fail ' +
            'the request; its errors are listed in `problems`.',
          tags,
          response: { 200: chainListSchema },
        },
      },
      async () => ({ items: await listChains(sources) }),
    );
    routes.get(
      '/chains/:id',
      {
        ...needs('read'),
        schema: {
          operationId: 'getChain',
          summary: 'Get a chain',
          description:
            'Returns the chain’s current profile, node counts, block height and active rollout or group. Fails with ' +
            '404 if the chain has neither a profile nor nodes.',
          tags,
          params: chainParamsSchema,
          response: { 200: chainSchema },
        },
      },
      ({ params }) => chainById(sources, params.id),
    );
    routes.get(
      '/chains/:id/manifests',
      {
        ...needs('read'),
        schema: {
          operationId: 'listManifests',
          summary: 'List the upgrade manifests of a chain',
          description:
            'Returns every manifest file of the chain in the config directory. An invalid manifest, or one that ' +
            'lacks a required signature, is included with its errors in `problems`.',
          tags,
          params: chainParamsSchema,
          response: { 200: manifestListSchema },
        },
      },
      async ({ params }) => {
        const items = await listManifests(sources, params.id);
        if (!items) throw notFound('chain', params.id);
        return { items };
      },
    );
  };
}

async function chainById(sources: ChainSources, id: string): Promise<ChainView> {
  const chain = await findChain(sources, id);
  if (!chain) throw notFound('chain', id);
  return chain;
}
