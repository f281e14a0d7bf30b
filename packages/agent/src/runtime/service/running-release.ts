import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { checksumOf, type FileHashes } from '../../host/file-hash.ts';
import { ageMs, commandLineOf, executableOf, type ProcessIdentity } from '../../host/process-table.ts';
import { ancestorsOf, isWithin, resolveLinks } from '../../host/resolve-links.ts';
import { type InstalledRelease, identifyRelease, rootOf } from '../tree/inventory.ts';
import { isSharedDirectory, prefixOf } from '../tree/shared-directory.ts';
import { isLibrary, lstatIfThere } from '../tree/tree-entry.ts';

const INTERPRETER = /^(java|dotnet|node(js)?|bun|deno|beam\.smp|(python|ruby|perl|php)[\d.]*)$/;
const INTERPRETED = /\.(jar|dll|[cm]?js|py|rb)( \(deleted\))?$/;
const DELETED = ' (deleted)';
/** The kernel gives start times in hundredths of a second. */
const CLOCK_SLACK_MS = 50;

/** The process of a start script that is the node, and how sure that is. */
export interface ScriptProcess {
  readonly process: ProcessIdentity;
  /** `release`: it runs the release's code. `script`: only the script itself runs. `foreign`: other code. */
  readonly runs: 'release' | 'script' | 'foreign';
}

/**
 * The identity of the release that a process runs from a binary: that of the binary's own directory, if the process has
 * mapped none but its libraries. Null when the process has gone.
 */
export async function releaseOfProgram(
  pid: number,
  installed: InstalledRelease | null,
  hashes: FileHashes,
): Promise<string | null> {
  const checksum = await hashes.of(`/proc/${pid}/exe`);
  const path = await executableOf(pid);
  if (checksum === null || path === null) return null;
  // Under RootDirectory= the path is not the agent's, and the checksum decides.
  const release = (path === installed?.binary ? null : await identifyRelease(path, hashes)) ?? installed;
  if (!release?.inventory || release.binaryChecksum !== checksum) return checksum;
  return (await usesOtherFiles(mappedFiles(pid), release, hashes)) ? outdated(checksum) : release.checksum;
}

/** The identity of the release that an interpreter runs: it started after the switch, and uses no replaced file. */
export async function releaseOfScript(
  { process, runs }: ScriptProcess,
  installPath: string,
  installed: InstalledRelease,
  hashes: FileHashes,
): Promise<string | null> {
  if (runs === 'foreign') return hashes.of(`/proc/${process.pid}/exe`);
  const age = await ageMs(process);
  const startedAtMs = Date.now() - age; // in this order, a delay cannot make the process look older
  const links = [installPath, ...ancestorsOf(installPath)].map(lstatIfThere).filter((stats) => stats?.isSymbolicLink());
  const births = [lstatIfThere(installed.binary), ...links].map((stats) => stats?.birthtimeMs ?? 0);
  // A file from the future means that the clock was set back, which proves nothing.
  const isOlder = births.some((birth) => startedAtMs + CLOCK_SLACK_MS < birth && birth <= Date.now());
  const isStale = isOlder || (await usesOtherFiles(openFiles(process.pid), installed, hashes));
  return isStale ? outdated(installed.checksum) : installed.checksum;
}

/**
 * Finds the node among the processes of a service that a script starts.
 * @param processes oldest first
 */
export async function findScriptProcess(
  processes: readonly ProcessIdentity[],
  installed: InstalledRelease,
): Promise<ScriptProcess | null> {
  const { binary, inventory } = installed;
  const root = inventory?.layout === 'directory' ? rootOf(binary, inventory) : prefixOf(binary);
  const ranked = await Promise.all(
    processes.map(async (process): Promise<(ScriptProcess & { rank: number })[]> => {
      const executable = (await executableOf(process.pid)) ?? '';
      const named = namedFiles(process.pid);
      const isInside = (path: string) => !isSharedDirectory(root) && isWithin(root, path);
      if (INTERPRETER.test(basename(executable))) {
        // A package spreads its files over shared directories, where they prove nothing.
        const isOurs = isSharedDirectory(root) || [...named, ...openFiles(process.pid)].some(isInside);
        return [isOurs ? { process, runs: 'release', rank: 0 } : { process, runs: 'foreign', rank: 2 }];
      }
      if (isInside(executable)) return [{ process, runs: 'release', rank: 1 }];
      return named.includes(binary) ? [{ process, runs: 'script', rank: 3 }] : [];
    }),
  );
  return ranked.flat().sort((a, b) => a.rank - b.rank)[0] ?? null;
}

/** Whether a process is an interpreter with code from the directory that a start script is installed in. */
export function interpretsRelease(pid: number, executable: string, installPath: string): boolean {
  if (!INTERPRETER.test(basename(executable))) return false;
  const root = prefixOf(resolveLinks(installPath));
  const code = [...namedFiles(pid), ...openFiles(pid)].filter((path) => INTERPRETED.test(path));
  return !isSharedDirectory(root) && code.some((path) => isWithin(root, path));
}

/** Whether a process has code open that the release has replaced, or another copy of one of its listed libraries. */
async function usesOtherFiles(
  paths: readonly string[],
  { binary, inventory }: InstalledRelease,
  hashes: FileHashes,
): Promise<boolean> {
  const root = inventory === null ? prefixOf(binary) : rootOf(binary, inventory);
  const libraries = (inventory?.entries ?? []).filter(({ path }) => isLibrary(path));
  const byName = new Map(libraries.map((entry) => [basename(entry.path), entry]));
  for (const seen of paths) {
    const path = seen.replace(DELETED, '');
    if (/\/\.download-[^/]+\/old\//.test(path)) return true;
    const entry = byName.get(basename(path));
    if (entry?.type !== 'file') continue;
    if (path === join(root, entry.path)) {
      if (seen !== path) return true;
    } else if (inventory?.layout === 'files' && ![entry.checksum, null].includes(await hashes.of(path))) return true;
  }
  return false;
}

/** A checksum that names no release, so that the node shows as running something else than what is installed. */
function outdated(checksum: string): string {
  return checksumOf(`outdated ${checksum}`);
}

/** The paths of the code that a process has mapped, and that has been removed or replaced since. */
export function deletedMappings(pid: number): string[] {
  return mappedFiles(pid).flatMap((path) => (path.endsWith(DELETED) ? path.slice(0, -DELETED.length) : []));
}

function mappedFiles(pid: number): string[] {
  const maps = unlessGone(() => readFileSync(`/proc/${pid}/maps`, 'utf8')) ?? '';
  return [...new Set([...maps.matchAll(/^\S+ ..x. \S+ \S+ \S+ +(\/.*)$/gm)].map(([, path = '']) => path))];
}

function openFiles(pid: number): string[] {
  const descriptors = unlessGone(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return descriptors.flatMap((fd) => unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? []);
}

/** The files that a command line names, also in a class path or after `=`. */
function namedFiles(pid: number): string[] {
  const words = (commandLineOf(pid) ?? '').split(/[\0:=]/).filter((word) => word.includes('/'));
  const inWorkingDirectory = (word: string) => (word.startsWith('/') ? word : `/proc/${pid}/cwd/${word}`);
  return words.flatMap((word) => unlessGone(() => resolveLinks(inWorkingDirectory(word))) ?? []);
}

/** The process may exit at any moment, and its arguments may be anything. */
function unlessGone<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof Error && 'errno' in error) return null;
    throw error;
  }
}
