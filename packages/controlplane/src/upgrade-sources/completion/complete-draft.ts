import { createHash } from 'node:crypto';
import type { ReleaseSource } from '@hoodcloud/contracts/files/release-source';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { ReleaseProblem, WantedFile } from '@hoodcloud/contracts/releases/release-question';
import { resolveRelease } from '@hoodcloud/contracts/releases/resolve-release';
import type { Signers } from '@hoodcloud/contracts/signature/keyring';
import { decodedName } from '@hoodcloud/domain/release/import/checksum-list';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import type { ReleaseFile } from '@hoodcloud/domain/release/target-artifact';
import { lacksMember, memberMissing, withoutGaps } from '@hoodcloud/domain/release-watch/draft-gaps';
import type {
  DraftFile,
  RecordedAnnouncement,
  ResolvedDraft,
  UpgradeProblem,
} from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { Db } from '../../db/database.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { signaturesOf } from '../../manifests/chain-start.ts';
import { readAnnouncements } from '../../upcoming/store/announcements.ts';
import type { SourceAccess } from '../polling/source-access.ts';

export interface Completion {
  readonly access: SourceAccess;
  readonly announcement: RecordedAnnouncement;
  readonly binary: string;
  readonly preset: ReleaseSource;
  /** The chain's own keys, if it requires signatures. */
  readonly signers: Signers | undefined;
  /** The hashes that people have accepted, by URL; null if a person asks for files without one to be hashed now. */
  readonly accepted: ReadonlyMap<string, string> | null;
}

export interface CompletedDraft {
  readonly resolved: ResolvedDraft;
  /** The hashes of single downloads of files that nothing verifies. */
  readonly observed: readonly { readonly platform: string; readonly url: string; readonly checksum: string }[];
  /** What kept this attempt from reading a file. It is also among the problems of `resolved`. */
  readonly failures: readonly UpgradeProblem[];
}

/** Identifies the keys that a draft is verified with; undefined if there are none. */
export function keysOf({ signers, preset: { signature } }: Pick<Completion, 'signers' | 'preset'>): string | undefined {
  const keys = signers ?? (signature?.fingerprints || signature?.key_url ? signature : undefined);
  return keys && createHash('sha256').update(JSON.stringify(keys)).digest('hex');
}

/**
 * Looks up a draft's missing checksums, verifies its signatures, and reads archives to find the binary. What an earlier
 * attempt found with the same keys is kept, so a file that is replaced afterwards does not bring its own checksum.
 */
export async function completeDraft(completion: Completion): Promise<CompletedDraft> {
  const { access, announcement, binary, preset, signers, accepted } = completion;
  const keys = keysOf(completion);
  const draft = (announcement.resolved?.keys === keys ? announcement.resolved?.draft : null) ?? announcement.draft;
  const wantedOf = ({ url, checksum, signature }: Omit<DraftFile, 'platform'> | ReleaseFile): WantedFile => ({
    url,
    signature,
    stated: checksum ? [{ checksum, source: 'the announcement' }] : [],
    accepted: accepted?.get(url ?? ''),
  });
  const open = (draft?.files ?? []).filter(
    (file) => (/^https?:/i.test(file.url) || isUploadUrl(file.url)) && (!file.verified || lacksMember(file)),
  );
  const answer = await resolveRelease(access, {
    source: preset,
    binary,
    version: announcement.version ?? '',
    platforms: open.map(({ platform, member, files = [], ...file }) => {
      const further = files.map((one) => ({ ...wantedOf(one), path: one.path }));
      return { ...wantedOf(file), platform, member, files: further };
    }),
    depth: 'fill_gaps',
    hashUnverified: accepted === null,
    urlsFrom: announcement.source === 'github' ? 'answer' : 'strangers',
    signers,
    allowPrerelease: true,
  });
  const files = (draft?.files ?? []).map((file): DraftFile => {
    const found = answer.artifacts.find(({ platform }) => platform === file.platform);
    if (found === undefined) return file;
    const { checksum, member, signature } = found;
    const verified = [found, ...found.files].every(({ signedBy }) => signedBy !== undefined) || undefined;
    const further = file.files?.map((one) => ({
      ...one,
      signature: found.files.find(({ path }) => path === one.path)?.signature,
    }));
    return { ...file, checksum: checksum ?? file.checksum, member, signature, files: further, verified };
  });
  const found = answer.problems.map((problem) => problemOf(problem, signers));
  const unread = files.filter(lacksMember).map(({ url }) => memberMissing(decodedName(url)));
  const problems = [...found, ...withoutGaps(announcement.problems ?? []), ...unread];
  return {
    resolved: { draft: { ...draft, files, layout: draft?.layout ?? answer.layout }, problems, keys },
    observed: answer.artifacts.flatMap(({ platform, url, checksum, hash }) =>
      !checksum && hash ? { platform, url, checksum: hash } : [],
    ),
    failures: found.filter(({ code, stops }) => stops || code === 'download_failed'),
  };
}

/** What may pass does not stop the draft, which keeps its gap. A chain with its own keys refuses an unsigned rollout itself. */
function problemOf({ code, message }: ReleaseProblem, signers: Signers | undefined): UpgradeProblem {
  if (['release_unreadable', 'download_failed', 'platform_missing', 'file_malformed'].includes(code)) {
    return { code: 'download_failed', message, stops: false };
  }
  const advice = ADVICE[code];
  const isWarning =
    code === 'signature_unchecked' || code === 'key_not_pinned' || (code === 'signature_missing' && signers);
  return { code, message: advice ? `${message} ${advice}` : message, stops: !isWarning };
}

const ADVICE: Partial<Record<ReleaseProblem['code'], string>> = {
  checksum_differs: 'Ask the project whether it was replaced.',
  member_not_found: 'Set releases.member in profile.yaml.',
  key_not_pinned:
    'Compare it with what the project announces, and set releases.signature.fingerprints in profile.yaml.',
  signature_invalid: "If the project has announced a new key, put it in the chain's files.",
};

export interface CompletionFacts extends Pick<Completion, 'binary' | 'preset' | 'signers'> {
  /** The upgrade's announcements that name files and are not cancelled. */
  readonly announcements: readonly RecordedAnnouncement[];
}

/** What completing the drafts of an upcoming upgrade needs to know. */
export async function completionFacts(db: Db, chains: ChainFiles, view: UpcomingUpgradeView): Promise<CompletionFacts> {
  const { chain_profile_id: chain, binary_name: binary } = view;
  const { profile } = await chains.profile(chain);
  const isMember = ({ source, key }: RecordedAnnouncement): boolean =>
    view.announcements.some((one) => one.source === source && one.key === key);
  const { required, publicKeys, threshold } = signaturesOf(await chains.runtime(chain), binary);
  const all = await readAnnouncements(db, chain);
  return {
    binary,
    preset: profile.binaries.find(({ name }) => name === binary)?.releases ?? {},
    signers: required ? { by: "the chain's runtime.yaml", texts: publicKeys, threshold } : undefined,
    announcements: all.filter((one) => isMember(one) && one.status !== 'cancelled' && one.draft?.files.length),
  };
}
