import { createHash } from 'node:crypto';
import { asRecord, asText } from '@hoodcloud/domain/release/import/announcement';
import { z } from 'zod';
import { ReleaseError } from './release-error.ts';
import { fetchSmall, jsonOf, type ReleaseNetwork, type SmallResponse } from './release-http.ts';

/** An image, pinned to what its tag named when it was resolved. */
export interface PinnedImage {
  /** `name@sha256:<hex>`. */
  readonly reference: string;
  readonly digest: string;
  /** The platforms of its index; null if they are not known. */
  readonly platforms: readonly string[] | null;
}

const REFERENCE =
  /^([a-z0-9][a-z0-9.-]*(?::\d+)?(?:\/[a-z0-9][a-z0-9._-]*)*?)(?::(\w[\w.-]{0,127}))?(?:@(sha256:[0-9a-f]{64}))?$/;
const MANIFEST_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');

const manifestSchema = z.object({
  schemaVersion: z.literal(2),
  manifests: z
    .array(z.object({ platform: z.object({ os: z.string(), architecture: z.string() }).optional() }))
    .optional(),
});

/**
 * Resolves an image's tag to a digest, anonymously, by the OCI distribution API. A reference that has a digest is
 * returned without a request.
 * @param defaultTag used if the reference has neither a tag nor a digest
 * @throws ReleaseError
 */
export async function pinImage(
  network: ReleaseNetwork,
  image: string,
  { defaultTag, plainHttp = false }: { readonly defaultTag: string; readonly plainHttp?: boolean },
): Promise<PinnedImage> {
  const [, name, tag = defaultTag, given] = REFERENCE.exec(image) ?? [];
  if (name === undefined) {
    throw new ReleaseError('not_found', `"${image}" is not an image: expected NAME, NAME:TAG or NAME@sha256:DIGEST.`);
  }
  if (given !== undefined) return { reference: `${name}@${given}`, digest: given, platforms: null };
  const { registry, repository } = locate(name);
  const url = `${plainHttp ? 'http' : 'https'}://${registry}/v2/${repository}/manifests/${encodeURIComponent(tag)}`;
  let response = await fetchSmall(network, url, { accept: MANIFEST_TYPES });
  const token = response.status === 401 ? await anonymousToken(network, response, repository) : null;
  if (token !== null)
    response = await fetchSmall(network, url, { accept: MANIFEST_TYPES, authorization: `Bearer ${token}` });
  if (response.status === 404) throw new ReleaseError('not_found', `${registry} has no image ${repository}:${tag}.`);
  if (response.status === 401 || response.status === 403) {
    const message = `${name} is private or does not exist. Name a private image by its digest: ${name}@sha256:DIGEST.`;
    throw new ReleaseError('unauthorized', message);
  }
  const manifest = manifestSchema.safeParse(jsonOf(response));
  if (response.status !== 200 || !manifest.success) {
    throw new ReleaseError('bad_response', `${url} returned HTTP ${response.status} without an image manifest.`);
  }
  const digest = `sha256:${createHash('sha256').update(response.body).digest('hex')}`;
  const platforms = manifest.data.manifests?.flatMap(({ platform }) =>
    platform ? [`${platform.os}/${platform.architecture}`] : [],
  );
  return { reference: `${name}@${digest}`, digest, platforms: platforms ?? null };
}

/** As in Docker, the first part of a name is a registry only if it looks like a host. */
function locate(name: string): { registry: string; repository: string } {
  const [first = '', ...rest] = name.split('/');
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  if (hasRegistry && first !== 'docker.io') return { registry: first, repository: rest.join('/') };
  const path = hasRegistry ? rest.join('/') : name;
  return { registry: 'registry-1.docker.io', repository: path.includes('/') ? path : `library/${path}` };
}

async function anonymousToken(
  network: ReleaseNetwork,
  { headers }: SmallResponse,
  repository: string,
): Promise<string | null> {
  const challenge = headers.get('www-authenticate') ?? '';
  const field = (name: string): string | undefined => new RegExp(`\\b${name}="([^"]*)"`).exec(challenge)?.[1];
  const [realm = '', service] = [field('realm'), field('service')];
  if (!/^bearer /i.test(challenge) || !URL.canParse(realm)) return null;
  const url = new URL(realm);
  if (service !== undefined) url.searchParams.set('service', service);
  url.searchParams.set('scope', `repository:${repository}:pull`);
  const granted = asRecord(jsonOf(await fetchSmall(network, url.href)));
  return asText(granted?.token) ?? asText(granted?.access_token);
}
