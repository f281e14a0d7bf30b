import type { ArtifactSignature, ReleaseFile, ReleaseLayout } from '../release/target-artifact.ts';

/** Where announcements come from, most authoritative first. */
export const UPGRADE_SOURCES = ['governance', 'api', 'registry', 'github'] as const;
export type UpgradeSource = (typeof UPGRADE_SOURCES)[number];

/** `proposed`: still being voted on. `scheduled`: decided or published. `cancelled`: rejected or withdrawn. */
export const ANNOUNCEMENT_STATUSES = ['proposed', 'scheduled', 'cancelled'] as const;
export type AnnouncementStatus = (typeof ANNOUNCEMENT_STATUSES)[number];

/** Something that is wrong with an announcement. An `ImportDefect` is one. */
export interface UpgradeProblem {
  readonly code: string;
  readonly message: string;
  /** Whether it prevents the draft from being adopted. */
  readonly stops: boolean;
}

/** The download for one platform. */
export interface DraftFile {
  /** Such as `linux/amd64`. */
  readonly platform: string;
  readonly url: string;
  /** `sha256:<hex>`. Null if none is published; a person may then accept the hash of one download. */
  readonly checksum: string | null;
  readonly member?: string | null | undefined;
  readonly signature?: ArtifactSignature | null | undefined;
  readonly files?: readonly ReleaseFile[] | undefined;
  /** The control plane has verified the signature of every download with pinned keys. No source sets this. */
  readonly verified?: boolean | undefined;
}

/** What a source knows of a manifest. */
export interface Draft {
  readonly files: readonly DraftFile[];
  readonly layout?: ReleaseLayout | undefined;
  /** The source saw a file being replaced. A changed checksum is noticed without this. */
  readonly replaced?: boolean | undefined;
}

/** What one source says about one upgrade. All text is untrusted. Times are epoch milliseconds. */
export interface UpgradeAnnouncement {
  /** Unique and stable within the chain and source, such as `proposal/12` or `gaiad/v19.0.0`. */
  readonly key: string;
  readonly status: AnnouncementStatus;
  /** It is or was the chain's current plan, which overrules proposals. Its key must change with its name or height. */
  readonly currentPlan?: boolean | undefined;
  /** Default: the first binary of the chain's profile. */
  readonly binary?: string | null | undefined;
  /** The name of the governance plan. With a height, it makes the upgrade a fork. */
  readonly plan?: string | null | undefined;
  readonly version?: string | null | undefined;
  readonly prerelease?: boolean | undefined;
  readonly height?: number | null | undefined;
  /** The deadline of an upgrade that has no height. */
  readonly dueAt?: number | null | undefined;
  readonly releasedAt?: number | null | undefined;
  readonly votingEndsAt?: number | null | undefined;
  readonly title?: string | null | undefined;
  readonly notes?: string | null | undefined;
  readonly link?: string | null | undefined;
  readonly draft?: Draft | null | undefined;
  readonly problems?: readonly UpgradeProblem[] | undefined;
}

/** An announcement's draft after its gaps were looked up, with the problems that remain. */
export interface ResolvedDraft {
  readonly draft: Draft | null;
  readonly problems: readonly UpgradeProblem[];
  /** Identifies the keys that its signatures were checked with, so that other keys lead to another check. */
  readonly keys?: string | undefined;
  /** The version, if the announcement has none. */
  readonly version?: string | null | undefined;
}

/** An announcement as it is stored. */
export interface RecordedAnnouncement extends UpgradeAnnouncement {
  readonly source: UpgradeSource;
  readonly component: string;
  readonly firstSeenAt: number;
  readonly filesChanged: boolean;
  readonly resolved: ResolvedDraft | null;
}

/** The last checksum that was seen of each of an announcement's files, by platform and path. */
export type SeenChecksums = Readonly<Record<string, string>>;

/** Adds a draft to what was seen, and says whether one of its files was replaced. Additions are not changes. */
export function seeDraft(
  before: SeenChecksums,
  draft: Draft | null,
): { readonly seen: SeenChecksums; readonly changed: boolean } {
  const checksums = (draft?.files ?? [])
    .flatMap(({ platform, checksum, files = [] }) => [
      { name: platform, checksum },
      ...files.map((file) => ({ name: `${platform} ${file.path}`, checksum: file.checksum })),
    ])
    .flatMap(({ name, checksum }) => (checksum ? [[name, checksum] as const] : []));
  const differs = checksums.some(([name, checksum]) => Object.hasOwn(before, name) && before[name] !== checksum);
  return { seen: { ...before, ...Object.fromEntries(checksums) }, changed: differs || draft?.replaced === true };
}
