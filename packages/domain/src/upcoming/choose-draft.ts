import { isSameVersion } from '../release/find/version-scheme.ts';
import type { ReleaseLayout } from '../release/target-artifact.ts';
import type { AcceptedHash } from './calendar-facts.ts';
import type { Claim } from './claims.ts';
import type { DraftFile, UpgradeProblem, UpgradeSource } from './upgrade-announcement.ts';

/** The draft of an upcoming upgrade. */
export interface ChosenDraft {
  readonly source: UpgradeSource;
  readonly version: string | null;
  readonly files: readonly (DraftFile & { readonly acceptedBy: string | null })[];
  readonly layout: ReleaseLayout | null;
  readonly changed: boolean;
  readonly problems: readonly UpgradeProblem[];
}

/** The longest `target_version` of a manifest. */
const LONGEST_VERSION = 50;

export function isUsable(draft: ChosenDraft | null): draft is ChosenDraft {
  return draft !== null && !draft.problems.some(({ stops }) => stops);
}

/**
 * The usable draft of the most authoritative source, or else the most authoritative draft; null if no claim has files.
 * @param claims most authoritative first
 */
export function chooseDraft(claims: readonly Claim[], accepted: readonly AcceptedHash[]): ChosenDraft | null {
  const announced = claims.filter(({ announcement }) => announcement !== undefined);
  // A plan often names no version, and its own name then serves as one.
  const version =
    announced.find((claim) => claim.version !== null)?.version ??
    announced.find((claim) => claim.plan !== null)?.plan?.slice(0, LONGEST_VERSION) ??
    null;
  const plan = announced.find(({ announcement }) => announcement?.currentPlan);
  const drafts = announced
    // Of several proposals for one plan, only the plan itself shows which one's files the chain took.
    .filter((claim) => claim.origin !== 'governance' || claim === plan || !plan?.announcement?.draft?.files.length)
    .flatMap((claim) => draftOf(claim, claim.version ?? version, accepted) ?? []);
  // A lesser source may complete the draft of the same version, but not put another version in its place.
  const candidates = drafts.filter(
    (draft) => draft === drafts[0] || isSameVersion(draft.version, drafts[0]?.version ?? null, claims[0]?.scheme),
  );
  const chosen = candidates.find(isUsable) ?? candidates[0];
  if (chosen === undefined) return null;
  return {
    ...chosen,
    changed: candidates.some(
      ({ changed, files }) => changed && files.some(({ url }) => chosen.files.some((file) => file.url === url)),
    ),
    problems: [...chosen.problems, ...disputes(chosen, drafts)],
  };
}

/** The problems that an announcement has after its gaps were looked up. */
export function problemsOf({ announcement }: Claim): readonly UpgradeProblem[] {
  return announcement?.resolved?.problems ?? announcement?.problems ?? [];
}

function draftOf(claim: Claim, version: string | null, accepted: readonly AcceptedHash[]): ChosenDraft | null {
  const { announcement } = claim;
  const draft = announcement?.resolved?.draft ?? announcement?.draft;
  if (!announcement || !draft?.files.length) return null;
  const hashOf = (url: string): AcceptedHash | undefined => accepted.find((hash) => hash.url === url);
  const files = draft.files.map((file) => {
    const hash = file.checksum === null ? hashOf(file.url) : undefined;
    return { ...file, checksum: hash?.checksum ?? file.checksum, acceptedBy: hash?.acceptedBy ?? null };
  });
  const differsFromAccepted = files.some(({ url, checksum }) => (hashOf(url)?.checksum ?? checksum) !== checksum);
  const gaps = [
    ...files.flatMap(({ checksum, platform }) =>
      checksum === null ? [stop('checksum_missing', `The file for ${platform} has no checksum.`)] : [],
    ),
    ...(version === null || version.length > LONGEST_VERSION
      ? [stop('version_missing', 'No source names a usable version.')]
      : []),
  ];
  const derived = (code: string): boolean => code === 'checksum_missing' || code === 'version_missing';
  return {
    source: announcement.source,
    version,
    files,
    layout: draft.layout ?? null,
    changed: announcement.filesChanged || differsFromAccepted,
    problems: [...problemsOf(claim).filter(({ code }) => !derived(code)), ...gaps],
  };
}

function disputes(chosen: ChosenDraft, drafts: readonly ChosenDraft[]): UpgradeProblem[] {
  return chosen.files.flatMap(({ url, checksum, platform }) => {
    const other = drafts.find(({ files }) =>
      files.some((file) => file.url === url && (file.checksum ?? checksum) !== checksum),
    );
    if (other === undefined || checksum === null) return [];
    const message = `The checksum of the file for ${platform} differs between ${chosen.source} and ${other.source}.`;
    return [stop('checksum_disputed', message)];
  });
}

function stop(code: string, message: string): UpgradeProblem {
  return { code, message, stops: true };
}
