import { AgentError } from '../../errors/agent-error.ts';
import { type ArtifactHandle, knownChecksum, type WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import type { ActionParams } from '../executor/action.ts';

type Known = Pick<ActionParams, 'artifact' | 'installedChecksum'>;

/** The checksum of what gets installed; null for an archive or several files that have not been downloaded yet. */
export function wantedChecksum({ artifact, installedChecksum }: Known): string | null {
  return installedChecksum ?? knownChecksum(artifact);
}

/** Like `wantedChecksum`, for the actions after `acquire_artifact`, which learned it. */
export function requireWantedChecksum(known: Known): string {
  const checksum = wantedChecksum(known);
  if (checksum !== null) return checksum;
  throw new AgentError('artifact_missing', `${known.artifact.name} was never downloaded: run the upgrade again`);
}

/** The artifact with its installed checksum, by which an archive member is found again after an agent restart. */
export function knownArtifact(known: Known): WantedArtifact {
  const installedChecksum = wantedChecksum(known);
  return installedChecksum === null ? known.artifact : { ...known.artifact, installedChecksum };
}

/** The download of this attempt, which an earlier step has verified. */
export async function requireAcquired(params: ActionParams): Promise<ArtifactHandle> {
  const handle = await params.runtime.findAcquiredArtifact(knownArtifact(params));
  if (handle !== null) return handle;
  throw new AgentError('artifact_missing', `the downloaded ${params.artifact.name} disappeared: try again`);
}
