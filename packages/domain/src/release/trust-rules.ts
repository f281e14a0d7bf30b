import { isAllowedOrigin } from './allowed-origin.ts';
import { artifactKindOf } from './artifact-kind.ts';
import { isUploadUrl, UPLOADS_ORIGIN } from './stored-file.ts';

/** What a chain's files require of a release before it is installed. */
export interface TrustRules {
  /** How old it must be, in milliseconds; null: any age. */
  readonly minimumAgeMs: number | null;
  /** Entries of `trust.allowed_origins`; null: anywhere. */
  readonly allowedOrigins: readonly string[] | null;
  readonly signatureRequired: boolean;
  /** How many keys must have signed; 1 if omitted. */
  readonly signatureThreshold?: number;
  /**
   * Ids of the minisign keys that may sign the manifest (HOODCLOUD_MANIFEST_KEYS); null if no signature is required.
   */
  readonly manifestKeys: readonly string[] | null;
  /** `trust.approvals: two_persons`: someone other than the creator must approve a rollout before its first node. */
  readonly twoPersons: boolean;
}

/** The rules of a chain that accepts any release. */
export const NO_TRUST_RULES: TrustRules = {
  minimumAgeMs: null,
  allowedOrigins: null,
  signatureRequired: false,
  manifestKeys: null,
  twoPersons: false,
};

/** Whether a chain accepts any release. */
export function demandsNothing(rules: TrustRules): boolean {
  const { minimumAgeMs, allowedOrigins, signatureRequired, manifestKeys, twoPersons } = rules;
  return minimumAgeMs === null && allowedOrigins === null && !signatureRequired && manifestKeys === null && !twoPersons;
}

/** The fields of an artifact that the trust rules check. */
export interface TrustedArtifact {
  readonly url: string;
  readonly signed: boolean;
}

/** A second person's approval, required before the first node. */
export interface StartApproval {
  readonly creator: string;
  /** The first approver other than the creator; null if there is none. */
  readonly approvedBy: string | null;
}

/** What a rollout installs, and what its chain currently requires. Times are epoch milliseconds. */
export interface TrustFacts {
  readonly rules: TrustRules;
  readonly artifactKind: 'file' | 'image';
  readonly artifacts: readonly TrustedArtifact[];
  /** From the manifest; null if it has no release date. */
  readonly releasedAt: number | null;
  /** When the control plane was first asked to install the newest of its artifacts; null if unknown. */
  readonly firstSeenAt: number | null;
  /** Null if it has no manifest. `key` is the id of the key that had signed it at creation, or null if unsigned. */
  readonly manifest: { readonly key: string | null } | null;
  /** Null if the chain requires no approval now and required none when the rollout was created. */
  readonly approval: StartApproval | null;
}

/** The time from which a release's age counts, and the source of that time. */
export interface AgeStart {
  readonly at: number;
  readonly known: 'released' | 'first seen';
}

/** The time from which a release's age counts. A release of unknown age counts as new. */
export function ageStart({ releasedAt, firstSeenAt }: TrustFacts, now: number): AgeStart {
  if (releasedAt !== null) return { at: releasedAt, known: 'released' };
  return { at: firstSeenAt ?? now, known: 'first seen' };
}

/** Whether a manifest signature is required, and is missing or made with a key that is no longer trusted. */
export function isSignerUntrusted({ rules: { manifestKeys }, manifest }: TrustFacts): boolean {
  if (manifestKeys === null || manifest === null) return false;
  return manifest.key === null || !manifestKeys.includes(manifest.key);
}

/**
 * Whether a manifest's signature stands in for those of its images, which no host can verify. It covers their digests,
 * and hosts check those. One key does not stand in for several.
 * @param manifestKey the trusted key that signed the manifest; null if none did
 */
export function vouchesForImages(manifestKey: string | null, signatureThreshold = 1): boolean {
  return manifestKey !== null && signatureThreshold === 1;
}

/** The artifacts that lack a signature which the chain requires. */
export function unsignedArtifacts({ rules, artifactKind, artifacts, manifest }: TrustFacts): TrustedArtifact[] {
  if (!rules.signatureRequired) return [];
  const key = rules.manifestKeys?.find((one) => one === manifest?.key) ?? null;
  const isVouchedFor = (url: string): boolean =>
    artifactKindOf(url, artifactKind) === 'image' && vouchesForImages(key, rules.signatureThreshold);
  return artifacts.filter(({ url, signed }) => !signed && !isVouchedFor(url));
}

/** When the release will be old enough; null if it already is. */
export function cooldownEnd(facts: TrustFacts, now: number): number | null {
  const { minimumAgeMs } = facts.rules;
  if (minimumAgeMs === null) return null;
  const end = ageStart(facts, now).at + minimumAgeMs;
  return end > now ? end : null;
}

/** Artifacts from origins that the chain does not allow. */
export function foreignArtifacts<Artifact extends TrustedArtifact>(
  { rules, artifactKind }: Pick<TrustFacts, 'rules' | 'artifactKind'>,
  artifacts: readonly Artifact[],
): Artifact[] {
  const { allowedOrigins } = rules;
  if (allowedOrigins === null) return [];
  return artifacts.filter(({ url }) => !isAllowedOrigin(url, artifactKindOf(url, artifactKind), allowedOrigins));
}

/** Why an artifact that `foreignArtifacts` returned is refused. */
export function originRefusal({ allowedOrigins }: TrustRules, url: string): string {
  const refusal = `${url} is not from an origin that the chain allows (trust.allowed_origins: ${(allowedOrigins ?? []).join(', ')}).`;
  return isUploadUrl(url)
    ? `${refusal} To allow uploads, add ${UPLOADS_ORIGIN} to that list in profile.yaml.`
    : refusal;
}
