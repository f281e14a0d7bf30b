import { bareSha256, isPrefixedSha256, isSha256 } from '../../release/checksum.ts';
import { type RolloutRuleInput, type RuledArtifact, requiredKind } from './rollout-rule-input.ts';
import { type Violation, violation } from './violation.ts';

const checksumField = ({ field }: RuledArtifact) => (field === null ? 'target_binary_checksum' : `${field}.checksum`);
const urlField = ({ field }: RuledArtifact) => (field === null ? 'target_binary_url' : `${field}.url`);

/** Rule 1: a valid checksum is given. */
export function checksumGiven({ artifacts, artifactKind }: RolloutRuleInput): Violation[] {
  return artifacts.flatMap((artifact) => {
    const { checksum } = artifact;
    const field = checksumField(artifact);
    if (checksum.trim() === '') {
      return [violation(1, 'checksum_missing', field, 'The checksum is empty: give the SHA-256 of the artifact.')];
    }
    // Only rule 2 checks an image's checksum, so that one mistake is reported once.
    if (requiredKind(artifact, artifactKind) === 'image' || isSha256(checksum)) return [];
    const message = `"${checksum}" is not a SHA-256 checksum: give 64 hex digits, with or without the prefix "sha256:".`;
    return [violation(1, 'checksum_malformed', field, message)];
  });
}

/** Rule 2: the checksum of an image is a digest with its prefix. */
export function imageChecksumPrefixed({ artifacts, artifactKind }: RolloutRuleInput): Violation[] {
  return artifacts
    .filter((artifact) => requiredKind(artifact, artifactKind) === 'image')
    .filter(({ checksum }) => checksum.trim() !== '' && !isPrefixedSha256(checksum))
    .map((artifact) => {
      const message = `"${artifact.checksum}" is not an image digest: give "sha256:" and 64 hex digits.`;
      return violation(2, 'image_checksum_unprefixed', checksumField(artifact), message);
    });
}

/** Rule 3: an image is pinned by a digest that matches the checksum, because a tag can move. */
export function imagePinned({
  artifacts,
  artifactKind,
}: Pick<RolloutRuleInput, 'artifacts' | 'artifactKind'>): Violation[] {
  return artifacts.flatMap((artifact) => {
    if (requiredKind(artifact, artifactKind) !== 'image') return [];
    const { url, checksum } = artifact;
    const field = urlField(artifact);
    const pinned = /@(sha256:[^@]*)$/.exec(url)?.[1];
    if (pinned === undefined || !isPrefixedSha256(pinned)) {
      const message = `"${url}" is not pinned: name the image as name@sha256:<64 hex digits>; a tag can change.`;
      return [violation(3, 'image_not_pinned', field, message)];
    }
    if (!isPrefixedSha256(checksum) || bareSha256(pinned) === bareSha256(checksum)) return [];
    const message = `The image is pinned to ${pinned}, but the checksum says ${checksum}: they must be the same.`;
    return [violation(3, 'image_digest_mismatch', field, message)];
  });
}
