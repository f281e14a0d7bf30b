import type { PlannedArtifactView } from '@hoodcloud/contracts/http/rollout-plan';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import { requiredKind } from '@hoodcloud/domain/rollout/validation/rollout-rule-input';
import type { Db } from '../db/database.ts';
import type { RolloutDraft } from '../rollouts/create/rollout-draft.ts';
import type { ArtifactProbe, ProbeArtifact } from '../rollouts/release/artifact-probe.ts';
import { downloadsOf, targetArtifacts } from '../rollouts/release/target-artifacts.ts';
import { lookUpUpload } from '../stored-files/upload-problems.ts';

const notAsked = (remark: string): ArtifactProbe => ({ state: 'not_asked', size_bytes: null, remark });

/**
 * Probes every artifact of a rollout.
 * @param mayName whether the caller may create rollouts. If not, URLs given in the request are not probed, so that a
 * read-only caller cannot make the control plane contact arbitrary addresses
 */
export async function artifactChecks(
  db: Db,
  probe: ProbeArtifact,
  { upgrade, request, artifactKind }: RolloutDraft,
  mayName: boolean,
): Promise<PlannedArtifactView[]> {
  const artifacts = downloadsOf(targetArtifacts(upgrade)).filter(({ url }) => url !== '');
  const ask = async (url: string, field: string | null): Promise<ArtifactProbe> => {
    if (requiredKind({ field }, artifactKind) === 'image')
      return notAsked('An image is pulled by the host from its registry; its digest pins it.');
    if (isUploadUrl(url)) return probeUpload(db, url);
    if (request.upgrade_id === undefined && !mayName)
      return notAsked(
        'Not checked: a URL that does not come from a manifest is probed only for callers who may create rollouts.',
      );
    return probe(url);
  };
  return Promise.all(
    artifacts.map(async ({ field, platform, url, checksum }) => ({
      platform,
      url,
      checksum,
      ...(await ask(url, field)),
    })),
  );
}

async function probeUpload(db: Db, url: string): Promise<ArtifactProbe> {
  const found = await lookUpUpload(db, url);
  return 'file' in found
    ? { state: 'reachable', size_bytes: found.file.size_bytes, remark: null }
    : { state: 'refused', size_bytes: null, remark: 'The control plane does not have this file.' };
}
