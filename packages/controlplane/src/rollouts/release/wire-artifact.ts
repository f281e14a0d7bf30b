import { create } from '@bufbuild/protobuf';
import {
  type Artifact,
  ArtifactKind,
  ArtifactSchema,
  ReleaseLayout,
  SignatureFormat,
} from '@hoodcloud/contracts/wire/agent-v1';
import type { ArtifactSignature, TargetArtifact } from '@hoodcloud/domain/release/target-artifact';

const SIGNATURE_FORMATS: Readonly<Record<ArtifactSignature['format'], SignatureFormat>> = {
  minisign: SignatureFormat.MINISIGN,
  cosign_bundle: SignatureFormat.COSIGN_BUNDLE,
  openpgp: SignatureFormat.OPENPGP,
};

const LAYOUTS: Readonly<Record<NonNullable<TargetArtifact['layout']>, ReleaseLayout>> = {
  file: ReleaseLayout.FILE,
  directory: ReleaseLayout.DIRECTORY,
  package: ReleaseLayout.PACKAGE,
};

/** @param installedChecksum what the host will report once it is installed; null if unknown or the checksum itself */
export function wireArtifact(
  kind: 'file' | 'image',
  target: TargetArtifact,
  installedChecksum: string | null,
): Artifact {
  return create(ArtifactSchema, {
    kind: kind === 'image' ? ArtifactKind.IMAGE : ArtifactKind.FILE,
    url: target.url,
    checksum: target.checksum,
    member: target.member ?? '',
    installedChecksum: installedChecksum ?? '',
    ...(target.signature && { signature: wireSignature(target.signature) }),
    layout: target.layout === undefined ? ReleaseLayout.UNSPECIFIED : LAYOUTS[target.layout],
    files: (target.files ?? []).map(({ path, url = '', checksum = '', member = '', signature }) => ({
      path,
      url,
      checksum,
      member,
      ...(signature && { signature: wireSignature(signature) }),
    })),
  });
}

function wireSignature({ format, url, checksums_url }: ArtifactSignature): {
  format: SignatureFormat;
  url: string;
  checksumsUrl: string;
} {
  return { format: SIGNATURE_FORMATS[format], url, checksumsUrl: checksums_url ?? '' };
}
