import type { ArtifactSignature } from '../target-artifact.ts';
import {
  type AnnouncedFile,
  type Announcement,
  addressDefect,
  archiveKind,
  fileNameOf,
  isReleaseOf,
  readAnnouncedChecksum,
  releaseInAddress,
  sameHash,
} from './announcement.ts';
import { type ImportDefect, importDefect } from './import-defects.ts';
import { contradiction, isKnownPlatform, platformInName } from './platform-name.ts';

/** The operator's import options. */
export interface ImportWishes {
  /** `linux/amd64`, …; empty: every Linux platform that is announced. */
  readonly platforms: readonly string[];
  /** The archive member by platform. `*` is the default for platforms that are not listed. */
  readonly members: Readonly<Record<string, string>>;
  readonly allowPrerelease: boolean;
  /** Whether files are downloaded and hashed, which identifies a hash that has no algorithm prefix. */
  readonly verify: boolean;
}

/** An artifact for the manifest, and where its values came from. */
export interface ImportedArtifact {
  readonly platform: string;
  readonly url: string;
  /** `sha256:<hex>`. */
  readonly checksum: string;
  readonly member: string | null;
  readonly signature?: ArtifactSignature | undefined;
  readonly announced: AnnouncedFile;
}

/** The result of evaluating an announcement. `artifacts` are those without a blocking defect. */
export interface Evaluation {
  readonly artifacts: readonly ImportedArtifact[];
  readonly defects: readonly ImportDefect[];
}

/** Checks the announcement for consistency and against the import options. All defects are reported at once. */
export function evaluateAnnouncement(announcement: Announcement, wishes: ImportWishes): Evaluation {
  const { version, prerelease, place, files } = announcement;
  const wanted = wantedPlatforms(announcement, wishes);
  const defects = [...announcement.defects];
  if (prerelease && !wishes.allowPrerelease)
    defects.push(importDefect('prerelease', place, { version: version ?? '?' }));
  if (files.length > 0) defects.push(...missingPlatforms(announcement, wanted));
  const artifacts: ImportedArtifact[] = [];
  for (const file of files) {
    const relevant = wanted.includes(file.platform);
    const found = evaluateFile(file, announcement, wishes, relevant);
    defects.push(...found.defects);
    if (relevant && found.artifact) artifacts.push(found.artifact);
  }
  defects.push(...twins(files, wanted, wishes));
  return { artifacts, defects };
}

function wantedPlatforms({ files }: Announcement, { platforms }: ImportWishes): readonly string[] {
  if (platforms.length > 0) return platforms;
  return [...new Set(files.map(({ platform }) => platform))].filter(
    (platform) => platform.startsWith('linux/') && isKnownPlatform(platform),
  );
}

function missingPlatforms({ files, place, withheld }: Announcement, wanted: readonly string[]): ImportDefect[] {
  const known = [...new Set(files.map(({ platform }) => platform))];
  const asked = wanted.length > 0 ? wanted : ['linux/amd64'];
  return asked
    .filter((platform) => !known.includes(platform) && !withheld.includes(platform))
    .map((platform) => importDefect('platform_missing', place, { platform, known: known.join(', ') }));
}

function evaluateFile(file: AnnouncedFile, { version }: Announcement, wishes: ImportWishes, relevant: boolean) {
  const defects: ImportDefect[] = [];
  const { platform, url } = file;
  const report = (code: Parameters<typeof importDefect>[0], params: Record<string, string> = {}) =>
    defects.push(importDefect(code, file, { platform, url, file: fileNameOf(url), ...params }, relevant));
  if (!isKnownPlatform(platform)) {
    report('platform_unknown');
    return { defects, artifact: null };
  }
  const unusable = addressDefect(url);
  if (unusable !== null) report(unusable);
  const found = contradiction(fileNameOf(url), platform);
  if (found !== null) report('platform_mismatch', { found });
  const release = releaseInAddress(url);
  if (release !== null && version !== null && !isReleaseOf(release, version)) {
    report('url_other_version', { found: release, version });
  }
  const member = wishes.members[platform] ?? wishes.members['*'] ?? null;
  const archive = archiveKind(url);
  if (archive === 'unsupported') report('archive_unsupported');
  if (archive === 'archive' && member === null) report('archive_member_missing');
  const checksum = checksumOf(file, wishes, relevant, defects);
  const artifact =
    checksum === null ? null : { platform, url, checksum, member: archive === null ? null : member, announced: file };
  return { defects, artifact };
}

function checksumOf(
  file: AnnouncedFile,
  { verify }: ImportWishes,
  relevant: boolean,
  defects: ImportDefect[],
): string | null {
  if (file.checksum === null) {
    defects.push(importDefect('checksum_missing', file, { platform: file.platform }, relevant));
    return null;
  }
  const { text, says } = file.checksum;
  if (file.disputedBy) {
    const { text: other, file: list, field } = file.disputedBy;
    const params = { file: fileNameOf(file.url), one: text, two: `${other} (${list}: ${field})` };
    defects.push(importDefect('checksum_disputed', file.checksum, params, relevant));
    return null;
  }
  const { checksum, defect, params } = readAnnouncedChecksum(text, says);
  // The download will show which algorithm the hash uses.
  const proved = defect === 'checksum_without_algorithm' && verify;
  if (defect !== null) defects.push(importDefect(defect, file.checksum, params, relevant && !proved));
  return checksum;
}

/** Platforms that share a file or a checksum. Each pair is reported once, at its second entry. */
function twins(files: readonly AnnouncedFile[], wanted: readonly string[], { members }: ImportWishes): ImportDefect[] {
  return files.flatMap((file, index) => {
    const before = files.slice(0, index);
    // A file whose name states its platform is right, whichever other entry was copied from it.
    const isInDoubt = ({ platform, url }: AnnouncedFile) => {
      const { os, arch } = platformInName(fileNameOf(url));
      return wanted.includes(platform) && `${os}/${arch}` !== platform;
    };
    const relevant = (code: string, other: AnnouncedFile) =>
      [file, other].some(code === 'url_shared' ? isInDoubt : ({ platform }) => wanted.includes(platform));
    const reported = (code: 'url_shared' | 'checksum_shared', other: AnnouncedFile) =>
      importDefect(code, file, { platform: file.platform, other: other.platform }, relevant(code, other));
    const sameFile = before.find(({ url }) => url === file.url);
    if (sameFile) {
      const own = [file, sameFile].every(({ platform }) => members[platform] !== undefined);
      return own ? [] : [reported('url_shared', sameFile)];
    }
    const hash = file.checksum && sameHash(file.checksum);
    const sameSum = before.find(({ checksum }) => checksum !== null && sameHash(checksum) === hash);
    return sameSum ? [reported('checksum_shared', sameSum)] : [];
  });
}
