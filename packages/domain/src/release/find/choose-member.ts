import { platformInName } from '../import/platform-name.ts';
import { programPlatform } from '../import/program-header.ts';
import { matchesPattern } from './name-template.ts';

/** A regular file of an archive. */
export interface PackedFile {
  readonly name: string;
  /** Its first bytes. */
  readonly start: Uint8Array;
}

/** What a download turned out to be. `platform` is null for a file that is not a binary. */
export type DownloadContents =
  | { readonly kind: 'package' }
  | { readonly kind: 'file'; readonly platform: string | null }
  | { readonly kind: 'archive'; readonly files: readonly PackedFile[] };

export interface MemberQuestion {
  readonly binary: string;
  readonly platform: string;
  /** Where the preset expects the binary; null if it does not say. */
  readonly pattern: string | null;
}

const LIBRARY = /\.(so(\.\d+)*|dll|jar)$/;
const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
const directoryOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1);
const isScript = ({ start }: PackedFile): boolean => start[0] === 0x23 && start[1] === 0x21;

export function runsOn(file: PackedFile, platform: string): boolean {
  return isScript(file) || programPlatform(file.start) === platform;
}

/**
 * Finds the component's binary in an archive. A binary with another name is never assumed to be it, even if it is
 * the only one, because the archive may be that of another client.
 * @returns the member, or else the candidates to choose from
 */
export function chooseMember(
  files: readonly PackedFile[],
  { binary, platform, pattern }: MemberQuestion,
): { readonly member: string } | { readonly candidates: readonly string[] } {
  const programs = files.filter((file) => runsOn(file, platform) && !LIBRARY.test(file.name)).map(({ name }) => name);
  const expected = programs.filter((name) => pattern !== null && matchesPattern(pattern, name));
  const found = expected.length > 0 ? expected : programs.filter((name) => baseName(name) === binary);
  const [member] = found;
  if (member !== undefined && found.length === 1) return { member };
  return { candidates: found.length > 0 ? found : programs };
}

/** Whether a member is useless without the rest of its archive: it is a launcher script, or has libraries next to it. */
export function needsDirectory(files: readonly PackedFile[], member: string): boolean {
  return files.some((file) =>
    file.name === member ? isScript(file) : LIBRARY.test(file.name) && directoryOf(file.name) === directoryOf(member),
  );
}

/** Why a download does not hold the binary. `candidates` are the binaries that a person could choose from. */
export interface BinaryProblem {
  readonly code: 'program_other_platform' | 'member_not_found';
  readonly message: string;
  readonly params: Readonly<Record<string, string>>;
  readonly candidates?: readonly string[];
}

/**
 * Where a download holds the component's binary for a platform. Nothing is guessed.
 * @returns no `member` for a bare binary or a package
 */
export function findBinary(
  name: string,
  contents: DownloadContents,
  question: MemberQuestion,
  given?: string | null,
): { readonly member: string | undefined; readonly needsDirectory: boolean } | BinaryProblem {
  const { binary, platform } = question;
  const otherPlatform = (what: string, found: string | null): BinaryProblem => ({
    code: 'program_other_platform',
    message: `${what} ${found ? `is built for ${found}, not for ${platform}` : 'is not a binary, a .deb, a .zip or a compressed tar archive'}.`,
    params: { found: found ?? 'an unknown platform', platform },
  });
  if (contents.kind !== 'archive') {
    if (contents.kind === 'file' && contents.platform !== platform) return otherPlatform(name, contents.platform);
    return { member: undefined, needsDirectory: false };
  }
  const { files } = contents;
  const found = given ? { member: given.replace(/^\.\//, '') } : chooseMember(files, question);
  if ('candidates' in found) {
    const others = found.candidates.slice(0, 5).join(', ') || 'none';
    const message = `${name} does not contain exactly one ${binary}. Its binaries for ${platform}: ${others}.`;
    return { code: 'member_not_found', message, params: { member: binary }, ...found };
  }
  const file = files.find((one) => one.name === found.member);
  if (file === undefined) {
    const all = files.slice(0, 20).map((one) => one.name);
    const message = `${name} has no regular file ${found.member}. It contains: ${all.join(', ')}.`;
    return { code: 'member_not_found', message, params: found };
  }
  if (!runsOn(file, platform)) return otherPlatform(`${file.name} in ${name}`, programPlatform(file.start));
  return { ...found, needsDirectory: needsDirectory(files, file.name) };
}

/**
 * The platforms that a file was built for, sorted. An archive's are those of its binaries, and of the expected one alone
 * if it has that. A package, or an archive of scripts, shows its platform only in its name. Empty if nothing says.
 * @param member the binary's path in an archive, or its file name
 */
export function builtPlatforms(name: string, contents: DownloadContents, member: string): string[] {
  if (contents.kind === 'file') return contents.platform === null ? [] : [contents.platform];
  const files = contents.kind === 'archive' ? contents.files : [];
  const expected = files.filter((file) => `/${file.name}`.endsWith(`/${member}`));
  const found = (expected.length > 0 ? expected : files).flatMap(({ start }) => programPlatform(start) ?? []);
  if (found.length > 0) return [...new Set(found)].sort();
  const { os, arch } = platformInName(name);
  return arch ? [`${os ?? 'linux'}/${arch}`] : [];
}
