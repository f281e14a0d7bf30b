import {
  chainFileListSchema,
  chainParamsSchema,
  removeChainFileQuerySchema,
  removeChainQuerySchema,
  removedFilesSchema,
} from '@hoodcloud/contracts/http/chains';
import { isSafeName } from '@hoodcloud/domain/chain-config/chain-paths';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Database } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutate, mutationSchema } from '../http/mutation.ts';
import { notFound } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import type { ConfigSnapshots } from '../manifests/snapshot/config-snapshots.ts';
import { type Removal, removeChainFiles } from '../manifests/snapshot/remove-files.ts';
import type { StoredSnapshot } from '../manifests/snapshot/snapshot-store.ts';
import { fileViews } from './chain-read-model.ts';

const tags = ['chains'];

/** Routes that export and remove a chain's files. */
export function chainFileRoutes(db: Database, snapshots: ConfigSnapshots): (api: FastifyInstance) => void {
  const loaded = async (chain: string): Promise<StoredSnapshot> => {
    const snapshot = isSafeName(chain) ? await snapshots.reload(chain) : undefined;
    if (!snapshot) throw notFound('chain', chain);
    return snapshot;
  };
  const remove = (request: FastifyRequest, reply: FastifyReply, what: Omit<Removal, 'actor'>) =>
    mutate(db, {
      request,
      reply,
      status: 200,
      work: async (tx) => {
        const removed = await removeChainFiles(tx, await loaded(what.chain), { ...what, actor: actorOf(request) });
        if (what.path !== null && removed.length === 0) throw notFound('chain_file', what.path);
        return { chain_profile_id: what.chain, removed };
      },
    });
  return (api) => {
    route(api, 'GET', '/chains/:id/files', {
      scope: 'admin',
      operationId: 'exportChainFiles',
      summary: 'Export the files of a chain',
      description: 'Returns the files in force with their content, which may include secret variables.',
      tags,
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
      tags,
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
      tags,
      params: chainParamsSchema,
      ...mutationSchema,
      querystring: removeChainFileQuerySchema,
      response: { 200: removedFilesSchema },
      handler: (request, reply) => {
        const { path, reason } = request.query;
        return remove(request, reply, { chain: request.params.id, path, reason });
      },
    });
  };
}
