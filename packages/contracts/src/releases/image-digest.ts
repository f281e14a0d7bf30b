import { createHash } from 'node:crypto';
import { rateLimitOf } from '@hoodcloud/domain/network/release-hosts';
import { asRecord, asText } from '@hoodcloud/domain/release/import/announcement';
import { isoTime } from '@hoodcloud/domain/time/iso-time';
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

/** What a process that polls has learned from registries. */
interface RegistryMemory {
  /** By manifest URL; null if the image was not there. */
  readonly images: Map<string, PinnedImage | null>;
  /** By host, in epoch milliseconds. */
  readonly limitedUntil: Map<string, number>;
}

const MAX_REMEMBERED = 500;
const DEFAULT_WAIT_MS = 60_000;
const memories = new WeakMap<ReleaseNetwork, RegistryMemory>();

function memoryOf(network: ReleaseNetwork): RegistryMemory {
  const memory = memories.get(network) ?? { images: new Map(), limitedUntil: new Map() };
  if (memory.images.size > MAX_REMEMBERED) memory.images.clear();
  memories.set(network, memory);
  return memory;
}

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
  const { images } = memoryOf(network);
  const known = images.get(url);
  const headers: Record<string, string> = { accept: MANIFEST_TYPES };
  const read = async (method: 'GET' | 'HEAD'): Promise<SmallResponse> => {
    const first = await askRegistry(network, url, headers, method);
    const token = first.status === 401 ? await anonymousToken(network, first, repository) : null;
    if (token === null) return first;
    headers.authorization = `Bearer ${token}`;
    return askRegistry(network, url, headers, method);
  };
  // Docker Hub counts a GET as a pull, but not a HEAD.
  const head = known === undefined ? null : await read('HEAD');
  if (known && head?.status === 200 && head.headers.get('docker-content-digest') === known.digest) {
    return { ...known, reference: `${name}@${known.digest}` };
  }
  const response = head?.status === 404 ? head : await read('GET');
  images.set(url, null);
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
  const pinned = { reference: `${name}@${digest}`, digest, platforms: platforms ?? null };
  images.set(url, pinned);
  return pinned;
}

/** Asks a registry or its token service, unless it has said to wait. @throws ReleaseError */
async function askRegistry(
  network: ReleaseNetwork,
  url: string,
  headers: Readonly<Record<string, string>> = {},
  method: 'GET' | 'HEAD' = 'GET',
): Promise<SmallResponse> {
  const { limitedUntil } = memoryOf(network);
  const { host } = new URL(url);
  let retryAt = limitedUntil.get(host) ?? 0;
  if (retryAt <= Date.now()) {
    const response = await fetchSmall(network, url, headers, method);
    if (response.status >= 500)
      throw new ReleaseError('unreachable', `${host} is unreachable: it returned HTTP ${response.status}.`);
    if (response.status !== 429) return response;
    retryAt = Date.now() + (rateLimitOf((name) => response.headers.get(name), Date.now())?.waitMs || DEFAULT_WAIT_MS);
    limitedUntil.set(host, retryAt);
  }
  throw new ReleaseError('rate_limited', `Requests to ${host} are rate limited until ${isoTime(retryAt)}.`, {
    retryAt,
  });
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
  const granted = asRecord(jsonOf(await askRegistry(network, url.href)));
  return asText(granted?.token) ?? asText(granted?.access_token);
}
