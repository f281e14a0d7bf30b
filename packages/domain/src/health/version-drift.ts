import { bareSha256 } from '../release/checksum.ts';

export const DRIFT_KINDS = ['other_version', 'file_differs'] as const;
/** `other_version`: not what the last rollout installed. `file_differs`: the next restart would change what runs. */
export type DriftKind = (typeof DRIFT_KINDS)[number];

/** Checksums of one component; null where there is none. */
export interface ComponentChecksums {
  readonly rolledOut: string | null;
  readonly running: string | null;
  readonly installed: string | null;
}

/** How a component that no rollout is changing has drifted; null when it has not. */
export function driftOf({ rolledOut, running, installed }: ComponentChecksums): DriftKind | null {
  if (differ(rolledOut, running ?? installed)) return 'other_version';
  return differ(running, installed) ? 'file_differs' : null;
}

function differ(one: string | null, other: string | null): boolean {
  return one !== null && other !== null && bareSha256(one) !== bareSha256(other);
}

/** Completes a sentence that begins with the component's name. */
export const DRIFT_TEXTS: Readonly<Record<DriftKind, string>> = {
  other_version: 'is not the version that its last rollout installed',
  file_differs: 'is running a different binary from the one on disk, so its next restart will change its version',
};
