import { type ManifestView, manifestSchema } from '@hoodcloud/contracts/http/chains';
import {
  chainComponentSchema,
  componentParamsSchema,
  manifestParamsSchema,
  type PutManifestRequest,
  putComponentSchema,
  putManifestSchema,
  type ReleaseSettingsView,
  releaseSettingsSchema,
} from '@hoodcloud/contracts/http/stored-manifests';
import { imageTemplateOf } from '@hoodcloud/domain/release/find/image-template';
import { vouchesForImages } from '@hoodcloud/domain/release/trust-rules';
import type { FastifyInstance } from 'fastify';
import type { Database, Db } from '../db/database.ts';
import { actorOf } from '../http/actor.ts';
import { mutate, mutationSchema } from '../http/mutation.ts';
import { notFound, ProblemError } from '../http/problem-error.ts';
import { route } from '../http/route.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { storeChainFiles } from '../manifests/stored-files.ts';
import { unsignedManifestProblems } from '../manifests/unsigned-manifest.ts';
import { manifestView } from './chain-read-model.ts';
import { putComponent } from './put-component.ts';

export interface ManifestRouteParts {
  readonly db: Database;
  readonly chains: ChainFiles;
  readonly manualRollouts: 'allow' | 'deny';
}

/** Routes for clients that write manifests. */
export function manifestRoutes(api: FastifyInstance, parts: ManifestRouteParts): void {
  route(api, 'GET', '/chains/:id/components/:binary/release-settings', {
    scope: 'read',
    operationId: 'getReleaseSettings',
    summary: 'Get where a component’s releases are published',
    description:
      'Returns the release source of the component’s preset and profile, the keys that must have signed a ' +
      'download, and whether an unsigned manifest can be stored.',
    params: componentParamsSchema,
    response: { 200: releaseSettingsSchema },
    handler: ({ params }) => releaseSettings(parts, params.id, params.binary),
  });
  route(api, 'PUT', '/chains/:id/components/:binary', {
    scope: 'admin',
    operationId: 'putChainComponent',
    summary: 'Add a client to a chain’s stored profile',
    description:
      'Lists a client that nodes of the chain run, or gives it another preset. Sending the same request again ' +
      'changes nothing. Fails with 409 `profile_not_stored` if the profile is in the config directory.',
    params: componentParamsSchema,
    ...mutationSchema,
    body: putComponentSchema,
    response: { 200: chainComponentSchema },
    handler: async (request, reply) => {
      await requireChain(parts.chains, request.params.id);
      return mutate(parts.db, reply, 200, (tx) =>
        putComponent(tx, parts.chains, { ...request.params, ...request.body, actor: actorOf(request) }),
      );
    },
  });
  route(api, 'PUT', '/chains/:id/manifests/:upgradeId', {
    scope: 'admin',
    operationId: 'putManifest',
    summary: 'Store an upgrade manifest',
    description:
      'Validates a manifest and stores it in the control plane. Sending the same one again changes nothing. ' +
      'A different one fails with `chain_file_exists` unless `replace` is set, and a file of the config ' +
      'directory is never replaced. Without a signature by one of `HOODCLOUD_MANIFEST_KEYS`, a manifest has ' +
      'the authority of a manual rollout: it is refused if those are denied, it cannot set `hooks`, ' +
      '`config_edits` or `container`, and its `released_at` does not count towards a minimum release age.',
    params: manifestParamsSchema,
    ...mutationSchema,
    body: putManifestSchema,
    response: { 200: manifestSchema },
    handler: async (request, reply) => {
      await requireChain(parts.chains, request.params.id);
      return mutate(parts.db, reply, 200, (tx) =>
        putManifest(tx, parts, { ...request.params, ...request.body, actor: actorOf(request) }),
      );
    },
  });
}

async function requireChain(source: ChainFiles, id: string): Promise<ChainFiles> {
  const { chains } = await source.latest(id);
  if (!(await chains.chains()).includes(id)) throw notFound('chain', id);
  return chains;
}

async function runningImage(db: Db, chain: string, binary: string): Promise<string | null> {
  const rows = await db
    .selectFrom('node_components as c')
    .innerJoin('nodes as n', 'n.id', 'c.node_id')
    .select('c.image')
    .distinct()
    .where('n.chain_profile_id', '=', chain)
    .where('n.removed_at', 'is', null)
    .where('n.state', 'not in', ['terminating', 'terminated'])
    .where('c.binary_name', '=', binary)
    .where('c.artifact_kind', '=', 'image')
    .execute();
  return imageTemplateOf(rows.map(({ image }) => image));
}

async function releaseSettings(parts: ManifestRouteParts, id: string, binary: string): Promise<ReleaseSettingsView> {
  const chains = await requireChain(parts.chains, id);
  const component = (await chains.profile(id)).profile.binaries.find(({ name }) => name === binary);
  if (component === undefined) throw notFound('component', binary);
  const runtime = await chains.runtime(id);
  const image = component.releases?.image ?? (await runningImage(parts.db, id, binary));
  const signatures = runtime?.binaries[binary]?.signatures ?? runtime?.signatures;
  const rules = await chains.trustRules(id, binary);
  return {
    releases: { ...component.releases, ...(image !== null && { image }) },
    signatures:
      signatures?.policy === 'required'
        ? {
            public_keys: signatures.public_keys,
            threshold: signatures.threshold ?? 1,
            images_by_manifest: vouchesForImages(rules?.manifestKeys?.[0] ?? null, signatures.threshold),
          }
        : null,
    unsigned_manifests: rules?.manifestKeys ? 'deny' : parts.manualRollouts,
  };
}

async function putManifest(
  tx: Db,
  { chains, manualRollouts }: ManifestRouteParts,
  request: PutManifestRequest & { readonly id: string; readonly upgradeId: string; readonly actor: string },
): Promise<ManifestView> {
  const { id, upgradeId, content, signature, replace, actor, reason } = request;
  const path = `upgrades/${id}/${upgradeId}.yaml`;
  const files = [
    { path, content },
    ...(signature === undefined ? [] : [{ path: `${path}.minisig`, content: signature }]),
  ];
  const { manifests } = await storeChainFiles(tx, chains, { chainProfileId: id, files, replace, actor, reason });
  const errors = unsignedManifestProblems(await manifests.get(id, upgradeId), manualRollouts);
  if (errors[0] !== undefined) throw new ProblemError(422, errors[0].code, 'The manifest was not stored.', { errors });
  const stored = (await manifests.inspect(id)).find((one) => one.upgradeId === upgradeId);
  if (stored === undefined) throw new Error(`${path} is not listed after it was stored`);
  return manifestView(id, stored);
}
