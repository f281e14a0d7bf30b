import type { IncomingMessage } from 'node:http';
import {
  putUploadParamsSchema,
  type UploadView,
  uploadListSchema,
  uploadParamsSchema,
  uploadQuerySchema,
  uploadSchema,
} from '@hoodcloud/contracts/http/stored-manifests';
import { KEEP_UPLOAD_DAYS, MAX_STORED_BYTES, uploadUrl } from '@hoodcloud/domain/release/stored-file';
import { foreignArtifacts, originRefusal } from '@hoodcloud/domain/release/trust-rules';
import type { FastifyInstance } from 'fastify';
import type { Database, Db } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutate, mutation, mutationSchema } from '../http/mutation.ts';
import { notFound, ProblemError } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { requireStorable } from './file-store.ts';
import { listUploads, type NewUpload, receiveUpload, removeUpload } from './uploads.ts';

/** An upload that sends nothing for this long is dropped. */
const SILENCE_MS = 60_000;

/** Routes for the files that operators upload. Only agents can download them. */
export function uploadRoutes(api: FastifyInstance, db: Database, chains: ChainFiles): void {
  void api.register(async (scope) => putRoute(scope, db, chains));
  route(api, 'GET', '/uploads', {
    scope: 'read',
    operationId: 'listUploads',
    summary: 'List uploaded files',
    description: 'Returns every uploaded file, with what still needs it.',
    response: { 200: uploadListSchema },
    handler: async () => ({ items: await listUploads(db) }),
  });
  route(api, 'GET', '/uploads/:sha256', {
    scope: 'read',
    operationId: 'getUpload',
    summary: 'Get an uploaded file’s details',
    description: 'Shows whether the control plane has a file, and what still needs it.',
    params: uploadParamsSchema,
    response: { 200: uploadSchema },
    handler: ({ params }) => requireUpload(db, params.sha256),
  });
  route(api, 'DELETE', '/uploads/:sha256', {
    scope: 'admin',
    operationId: 'deleteUpload',
    summary: 'Delete an uploaded file',
    description: 'Deletes a file before it expires. Fails with `upload_needed` while something needs it.',
    params: uploadParamsSchema,
    ...mutationSchema,
    querystring: uploadQuerySchema,
    response: { 200: uploadSchema },
    handler: mutation(db, 200, async (tx, request) => {
      const upload = await requireUpload(tx, request.params.sha256);
      await removeUpload(tx, upload, { actor: actorOf(request), reason: request.query.reason ?? null });
      return upload;
    }),
  });
}

/** In a scope of its own, where a body of any type stays unread until the handler streams it. */
function putRoute(scope: FastifyInstance, db: Database, chains: ChainFiles): void {
  scope.removeAllContentTypeParsers();
  scope.addContentTypeParser('*', (_request, _body, done) => done(null));
  route(scope, 'PUT', '/chains/:id/uploads/:sha256/:name', {
    scope: 'admin',
    operationId: 'putUpload',
    summary: 'Upload a binary, an archive or a signature',
    description:
      `Stores the body, of up to ${MAX_STORED_BYTES / 1024 ** 3} GiB, if it has the checksum in the path. Put the ` +
      '`url` of the response into a manifest or an announcement; the upload alone installs nothing. The file is ' +
      `kept for ${KEEP_UPLOAD_DAYS} days, and then for as long as something needs it. An interrupted upload ` +
      'stores nothing, and any upload can be repeated.',
    tags: ['uploads'],
    params: putUploadParamsSchema,
    ...mutationSchema,
    querystring: uploadQuerySchema,
    response: { 200: uploadSchema },
    options: { config: { takesFile: true } },
    handler: async (request, reply) => {
      const { id: chain, sha256, name } = request.params;
      const audit = { actor: actorOf(request), reason: request.query.reason ?? null };
      const upload = { chain, checksum: `sha256:${sha256}`, name, ...audit };
      await requireAllowed(chains, upload);
      requireStorable(Number(request.headers['content-length'] ?? 0));
      return receiveUpload(db, upload, bodyOf(request.raw), (work) => mutate(db, reply, 200, work));
    },
  });
}

async function requireUpload(db: Db, sha256: string): Promise<UploadView> {
  const [upload] = await listUploads(db, `sha256:${sha256}`);
  if (upload === undefined) throw notFound('upload', sha256);
  return upload;
}

/** Saves sending a file that no rollout could use. Rollouts check the rule themselves. */
async function requireAllowed(source: ChainFiles, upload: NewUpload): Promise<void> {
  const { chains } = await source.latest(upload.chain);
  if (!(await chains.chains()).includes(upload.chain)) throw notFound('chain', upload.chain);
  const { binaries } = (await chains.profile(upload.chain)).profile;
  const url = uploadUrl(upload);
  const all = await Promise.all(binaries.map(({ name }) => chains.trustRules(upload.chain, name)));
  const refusing = all.filter(
    (rules) => rules !== null && foreignArtifacts({ rules, artifactKind: 'file' }, [{ url, signed: true }]).length > 0,
  );
  const [rules] = refusing;
  if (rules && refusing.length === all.length) {
    throw new ProblemError(422, 'origin_not_allowed', originRefusal(rules, url));
  }
}

/** @throws ProblemError if the body ends early, so that it is not logged as a failure of the control plane */
async function* bodyOf(request: IncomingMessage): AsyncGenerator<Buffer> {
  const silence = setTimeout(() => request.destroy(), SILENCE_MS);
  try {
    // The request stays open after a refusal, so that the client gets the reason.
    for await (const bytes of request.iterator({ destroyOnReturn: false })) {
      yield bytes;
      silence.refresh();
    }
  } catch (cause) {
    throw new ProblemError(400, 'upload_interrupted', 'The upload was interrupted. Send it again.', { cause });
  } finally {
    clearTimeout(silence);
  }
}
