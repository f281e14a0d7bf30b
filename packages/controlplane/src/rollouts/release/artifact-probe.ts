import type { PlannedArtifactView } from '@hoodcloud/contracts/http/rollout-plan';

/** Sends a HEAD request for an artifact. */
export type ProbeArtifact = (url: string) => Promise<ArtifactProbe>;

/** The result of probing an artifact URL. */
export type ArtifactProbe = Pick<PlannedArtifactView, 'state' | 'size_bytes' | 'remark'>;
