import {
  chainFileListSchema,
  chainListSchema,
  chainParamsSchema,
  chainSchema,
  manifestListSchema,
  removeChainFileQuerySchema,
  removeChainQuerySchema,
  removedFilesSchema,
} from '@hoodcloud/contracts/http/chains';
import { isSafeName } from '@hoodcloud/domain/chain-config/chain-paths';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Database } from '../db/database.ts';
import type { Feature } from '../feature/feature.ts';
import { actorOf } from '../http/actor.ts';
import { mutate, mutationSchema } from '../http/mutation.ts';
import { notFound, orNotFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import type { ConfigSnapshots } from '../manifests/snapshot/config-snapshots.ts';
import { type Removal, removeChainFiles } from '../manifests/snapshot/remove-files.ts';
import type { StoredSnapshot } from '../manifests/snapshot/snapshot-store.ts';
import { type ChainSources, fileViews, findChain, listChains, listManifests } from './chain-read-model.ts';
import { configWatch } from './config-watch.ts';
import { manifestRoutes } from './manifest-routes.ts';

/** Routes that show the current chain files and manifests, with the state of each chain's nodes. */
export function chainRoutes(api: FastifyInstance, sources: ChainSources): void {
  route(api, 'GET', '/chains', {
    scope: 'read',
    operationId: 'listChains',
    summary: 'List chains',
    description:
      'Returns every chain that has a profile or nodes, ordered by ID. An invalid chain file does not fail ' +
      'the request; its errors are listed in `problems`.',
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
    params: chainParamsSchema,
    response: { 200: chainSchema },
    handler: async ({ params: { id } }) => orNotFound(await findChain(sources, id), 'chain', id),
  });
  route(api, 'GET', '/chains/:id/manifests', {
    scope: 'read',
    operationId: 'listManifests',
    summary: 'List the upgrade manifests of a chain',
    description:
      'Returns every manifest file of the chain in the config directory. An invalid manifest, or one that ' +
      'lacks a required signature, is included with its errors in `problems`.',
    params: chainParamsSchema,
    response: { 200: manifestListSchema },
    handler: async ({ params: { id } }) => ({ items: orNotFound(await listManifests(sources, id), 'chain', id) }),
  });
}

/** Loads the chain files and shows them. */
export function chainsFeature(
  sources: ChainSources & { readonly db: Database },
  pollMs: number,
  manualRollouts: 'allow' | 'deny',
): Feature {
  const { db, snapshots } = sources;
  return {
    name: 'manifests',
    routes: (api) => {
      chainRoutes(api, sources);
      chainFileRoutes(api, db, snapshots);
      manifestRoutes(api, { db, chains: sources.chains, manualRollouts });
    },
    reconcilers: [configWatch(db, snapshots, pollMs)],
  };
}

/** Routes that export and remove a chain's files. */
function chainFileRoutes(api: FastifyInstance, db: Database, snapshots: ConfigSnapshots): void {
  const loaded = async (chain: string): Promise<StoredSnapshot> => {
    const snapshot = isSafeName(chain) ? await snapshots.reload(chain) : undefined;
    if (!snapshot) throw notFound('chain', chain);
    return snapshot;
  };
  const remove = (request: FastifyRequest, reply: FastifyReply, what: Omit<Removal, 'actor'>) =>
    mutate(db, reply, 200, async (tx) => {
      const removed = await removeChainFiles(tx, await loaded(what.chain), { ...what, actor: actorOf(request) });
      if (what.path !== null && removed.length === 0) throw notFound('chain_file', what.path);
      return { chain_profile_id: what.chain, removed };
    });
  route(api, 'GET', '/chains/:id/files', {
    scope: 'admin',
    operationId: 'exportChainFiles',
    summary: 'Export the files of a chain',
    description: 'Returns the files in force with their content, which may include secret variables.',
    params: chainParamsSchema,
    response: { 200: chainFileListSchema },
    handler: async ({ params }) => {
      const snapshot = await loaded(params.id);
      const base64 = (path: string) => Buffer.from(snapshot.files.get(path)?.content ?? []).toString('base64');
      return { items: fileViews(snapshot).map((file) => ({ ...file, content_base64: base64(file.path) })) };
    },
  });
  route(api, 'DELETE', '/chains/:id', {
    scope: 'admin',
    operationId: 'removeChain',
    summary: 'Remove a chain',
    description:
      'Removes the chain’s snapshot and stored files. Its nodes stay registered, but their health is no ' +
      'longer evaluated. Fails with 409 while a rollout is active or the profile is still in the config directory.',
    params: chainParamsSchema,
    ...mutationSchema,
    querystring: removeChainQuerySchema,
    response: { 200: removedFilesSchema },
    handler: (request, reply) =>
      remove(request, reply, { chain: request.params.id, path: null, reason: request.query.reason }),
  });
  route(api, 'DELETE', '/chains/:id/files', {
    scope: 'admin',
    operationId: 'removeChainFile',
    summary: 'Remove one file of a chain',
    description:
      'Removes a stored file, or confirms that a file was deleted from the config directory on purpose. Fails ' +
      'with 409 if it is still there, or if it is the profile or runtime file and a rollout is active.',
    params: chainParamsSchema,
    ...mutationSchema,
    querystring: removeChainFileQuerySchema,
    response: { 200: removedFilesSchema },
    handler: (request, reply) => {
      const { path, reason } = request.query;
      return remove(request, reply, { chain: request.params.id, path, reason });
    },
  });
}
