import { platformInName } from '../import/platform-name.ts';
import { programPlatform } from '../import/program-header.ts';
import type { DownloadContents } from './choose-member.ts';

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
