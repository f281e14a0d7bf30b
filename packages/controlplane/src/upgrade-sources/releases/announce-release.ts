import { createHash } from 'node:crypto';
import type { ReleaseSource } from '@hoodcloud/contracts/files/release-source';
import type { ReleaseError } from '@hoodcloud/contracts/releases/release-error';
import type { ResolvedArtifact } from '@hoodcloud/contracts/releases/release-question';
import { resolveRelease } from '@hoodcloud/contracts/releases/resolve-release';
import { artifactKindOf } from '@hoodcloud/domain/release/artifact-kind';
import { releasedAt } from '@hoodcloud/domain/release/find/latest-release';
import { memberMissing } from '@hoodcloud/domain/release-watch/draft-gaps';
import { NOTHING_SEEN, type SeenAssets, seeAssets } from '@hoodcloud/domain/release-watch/seen-assets';
import type { ComponentRelease } from '@hoodcloud/domain/release-watch/wanted-releases';
import type {
  Draft,
  DraftFile,
  UpgradeAnnouncement,
  UpgradeProblem,
} from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { SourceAccess } from '../polling/source-access.ts';
import type { Watch } from '../polling/source-loop.ts';

/** A component whose releases are followed. Its subject is the repository. */
export interface ReleaseWatch extends Watch {
  readonly releases: ReleaseSource;
  readonly prereleases: boolean;
}

/** What is kept about a release between polls and across restarts. */
export interface ReleaseMemory {
  readonly seen: SeenAssets;
  /** A hash of everything that the draft was made from; null if it must be made again. */
  readonly inputs: string | null;
}

export interface ReleasePoll {
  readonly access: SourceAccess;
  readonly watch: ReleaseWatch;
  readonly platforms: readonly string[];
  readonly hasImages: boolean;
}

export interface AnnouncedRelease {
  readonly announcement: UpgradeAnnouncement;
  readonly memory: ReleaseMemory;
  readonly failure?: ReleaseError | undefined;
}

export function releaseKey({ binary }: Watch, tag: string): string {
  return `${binary}/${tag}`;
}

/** A release is announced even if its files cannot be read now. Its draft then cannot be adopted until they can. */
export async function announceRelease(
  poll: ReleasePoll,
  release: ComponentRelease,
  before: { readonly announcement: UpgradeAnnouncement | undefined; readonly memory: ReleaseMemory | undefined },
): Promise<AnnouncedRelease> {
  const { watch, platforms } = poll;
  const { published, version, prerelease } = release;
  const inputs = createHash('sha256')
    .update(JSON.stringify([published.assets, watch.releases, poll.hasImages, platforms]))
    .digest('hex');
  const known = { draft: before.announcement?.draft ?? null, problems: before.announcement?.problems ?? [] };
  const seenBefore = before.memory?.seen ?? NOTHING_SEEN;
  const { draft, problems, seen, failure, isSettled }: Drafted =
    before.announcement && before.memory?.inputs === inputs
      ? { ...known, seen: seenBefore, isSettled: true }
      : await draftRelease(poll, release, seenBefore);
  const current = failure ? known.draft : draft;
  const released = releasedAt(published);
  const announcement: UpgradeAnnouncement = {
    key: releaseKey(watch, published.tag),
    status: 'scheduled',
    binary: watch.binary,
    version,
    prerelease,
    releasedAt: released === null ? null : Date.parse(released),
    title: published.title,
    notes: published.notes,
    link: published.pageUrl,
    draft: current && { ...current, replaced: seen.replaced },
    problems,
  };
  return { announcement, memory: { seen, inputs: isSettled ? inputs : null }, failure };
}

interface Drafted {
  readonly draft: Draft | null;
  readonly problems: readonly UpgradeProblem[];
  readonly seen: SeenAssets;
  /** Asking again would not help. */
  readonly isSettled: boolean;
  readonly failure?: ReleaseError | undefined;
}

/** Downloads nothing. The files of the releases that the calendar lists are read and verified afterwards. */
async function draftRelease(
  { access, watch, platforms, hasImages }: ReleasePoll,
  { published }: ComponentRelease,
  before: SeenAssets,
): Promise<Drafted> {
  const { releases: source, binary } = watch;
  const answer = await resolveRelease(access, {
    source,
    binary,
    version: published.tag,
    published,
    platforms: platforms.map((platform) => ({ platform })),
    depth: 'look_up',
    container: hasImages ? {} : undefined,
    allowPrerelease: true,
  });
  const downloads = answer.artifacts.flatMap((one) => [one, ...one.files]);
  const distinct = new Map(answer.problems.map(({ code, message }) => [message, { code, message, stops: true }]));
  const problems: UpgradeProblem[] = [...distinct.values()];
  const files = answer.artifacts.map((artifact) => draftFile(artifact, problems));
  const failure = answer.problems.find(({ code }) => code === 'release_unreadable')?.cause;
  // Files that are not on GitHub can appear without a change to the release.
  const isVerifiable = downloads.every(({ url, checksum, signature }) =>
    source.signature && artifactKindOf(url) === 'file' ? signature : checksum,
  );
  const isWhole = answer.problems.length === 0 && isVerifiable && downloads.length > 0;
  return {
    draft: files.length === 0 ? null : { files, layout: answer.layout },
    problems,
    seen: seeAssets(
      before,
      published.assets.filter(({ name }) => downloads.some((one) => one.name === name)),
    ),
    isSettled: !failure && (isWhole || (!hasImages && source.base_url === undefined)),
    failure,
  };
}

function draftFile(artifact: ResolvedArtifact, problems: UpgradeProblem[]): DraftFile {
  const { platform, url, checksum, signature, member } = artifact;
  if (member === null) problems.push(memberMissing(artifact.name));
  const files = artifact.files.flatMap(({ path, name, url, checksum, signature }) => {
    const message = `No checksum is published for ${name}, which is installed with the binary.`;
    if (checksum === null) problems.push({ code: 'companion_checksum_missing', message, stops: true });
    return checksum === null ? [] : { path, url, checksum, signature };
  });
  return { platform, url, checksum, signature, member, files: files.length > 0 ? files : undefined };
}
