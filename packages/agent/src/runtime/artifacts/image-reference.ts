import { RuntimeError } from '../contract/runtime-adapter.ts';

/** A parsed `registry/repository@sha256:…`. */
export interface PinnedImage {
  /** `registry/repository`, without a tag. */
  readonly repository: string;
  readonly digest: string;
}

const DIGEST = /^sha256:[0-9a-f]{64}$/;

/** Host of images that name none (`lighthouse` is `docker.io/library/lighthouse`). */
const DOCKER_HUB = 'docker.io';

/** Parses `name[:tag]@sha256:…`, ignoring the tag; null when there is no digest. */
export function parsePinned(reference: string): PinnedImage | null {
  const at = reference.lastIndexOf('@');
  const digest = reference.slice(at + 1);
  if (at <= 0 || !DIGEST.test(digest)) return null;
  return { repository: withoutTag(reference.slice(0, at)), digest };
}

/** @throws RuntimeError `image_not_pinned` */
export function requirePinned(reference: string): PinnedImage {
  const pinned = parsePinned(reference);
  if (pinned !== null) return pinned;
  throw new RuntimeError(
    'image_not_pinned',
    `"${reference}" doesn't name an image by its digest: give it as name@sha256:<64 hex digits>`,
  );
}

/** `registry/name:tag` → `registry/name`. A port is not a tag. */
export function withoutTag(name: string): string {
  const colon = name.lastIndexOf(':');
  return colon > name.lastIndexOf('/') ? name.slice(0, colon) : name;
}

/** The registry that an image comes from: the part before the first slash when it looks like a host. */
export function registryOf(repository: string): string {
  const [first = '', ...rest] = repository.split('/');
  const isHost = rest.length > 0 && (first.includes('.') || first.includes(':') || first === 'localhost');
  return isHost ? first : DOCKER_HUB;
}

/** Whether two names, without tags, mean one repository. Docker Hub's host and `library/` may be omitted. */
export function isSameRepository(one: string, other: string): boolean {
  const short = (name: string) => name.replace(/^(index\.)?docker\.io\//, '').replace(/^library\//, '');
  return short(one) === short(other);
}

/** `repository@sha256:…`, the reverse of `parsePinned`. */
export function pinnedReference({ repository, digest }: PinnedImage): string {
  return `${repository}@${digest}`;
}
