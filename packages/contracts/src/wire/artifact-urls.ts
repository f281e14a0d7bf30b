import type { Artifact } from './agent-v1.ts';

/** Every URL that a host may request for an artifact: its downloads, signatures and checksum lists. */
export function urlsOf(artifact: Artifact): string[] {
  return [artifact, ...artifact.files]
    .flatMap(({ url, signature }) => [url, signature?.url ?? '', signature?.checksumsUrl ?? ''])
    .filter((url) => url !== '');
}
