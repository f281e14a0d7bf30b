import type { Stats } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { setImmediate as breathe } from 'node:timers/promises';
import { AgentError } from '../errors/agent-error.ts';
import { namesInFolder } from '../host/read-if-there.ts';
import { mountPoints } from '../host/replaceable.ts';
import { isWithin, resolveLinks } from '../host/resolve-links.ts';
import { noteProgress } from '../host/work-progress.ts';
import { lstatIfThere } from './pinned-directory.ts';
import {
  type Coverage,
  coverageOf,
  hasLiveName,
  holdsKeyOrSigningState,
  isNeverData,
  type Scope,
  withNodeConfig,
} from './scope.ts';
import { sealedBelow } from './sealed-tables.ts';

/** A regular file or a symlink. */
export interface DataFile extends Pick<Stats, 'ino' | 'size' | 'blocks' | 'mtimeMs' | 'ctimeMs'> {
  readonly name: string;
  /** It is named like a table of LevelDB, Pebble or RocksDB. */
  readonly isTable: boolean;
  /** A table that its database never overwrites, so that a hard link preserves it. */
  readonly isSealed: boolean;
}

export interface DataDirectory {
  /** Relative to the volume's root, which is ''. */
  readonly path: string;
  readonly stats: Stats;
  readonly isCovered: boolean;
  readonly files: DataFile[];
}

/** A tree within which files can be linked and renamed: the data directory, or a mount or linked directory below it. */
export interface Volume {
  /** Has no symlinks. */
  readonly root: string;
  /** Parents come first. */
  readonly directories: DataDirectory[];
}

export interface Survey {
  readonly volumes: readonly Volume[];
  /** The topmost covered paths. */
  readonly covered: readonly string[];
  /** The keys and signing state that were met, as absolute paths. */
  readonly keys: readonly string[];
  /** The covered symlinks to files that are not covered, with their targets. */
  readonly outwardLinks: readonly { readonly link: string; readonly target: string }[];
}

/** A directory that the caller has read already: the tables that it knows, and the names of everything else. */
export interface Listing {
  readonly tables: readonly DataFile[];
  readonly names: readonly string[];
}

const TABLE = /^\d+\.(ldb|sst|blob)$/;
/** The survey is held in memory. */
const MOST_FILES = 500_000;
const FILES_PER_TURN = 2_000;
const FILES_PER_REPORT = 16;

/** Lists what a scope covers now. The node may be running. Changes nothing. */
export async function surveyData(
  scope: Scope,
  signal?: AbortSignal,
  listings?: ReadonlyMap<string, Listing>,
): Promise<Survey> {
  const first = await new Walk(withNodeConfig(scope), signal, listings).run();
  // A key may be a symlink to a file of any name, which the walk may have passed by then.
  const targets = first.keys.map((key) => resolveLinks(key)).filter((target) => !first.keys.includes(target));
  const inside = targets.filter((target) => first.volumes.some(({ root }) => isWithin(root, target)));
  if (inside.length === 0) return first;
  const second = await new Walk(withNodeConfig({ ...scope, livePaths: [...scope.livePaths, ...inside] }), signal).run();
  return { ...second, keys: [...second.keys, ...inside] };
}

/** Lists all of a saved tree; nothing if it is not there. */
export async function surveyTree(root: string, path = '', directories: DataDirectory[] = []): Promise<Volume> {
  const stats = lstatIfThere(join(root, path));
  if (!stats?.isDirectory()) return { root, directories };
  const files: DataFile[] = [];
  directories.push({ path, stats, isCovered: true, files });
  await forEachFile(await namesInFolder(join(root, path)), (name) => {
    const found = lstatIfThere(join(root, path, name));
    if (found?.isDirectory()) return surveyTree(root, join(path, name), directories);
    return found && files.push(dataFile(name, found));
  });
  return { root, directories };
}

export function filesOf({ directories }: Volume): DataFile[] {
  return directories.flatMap(({ files }) => files);
}

/** A synchronous call per file is several times faster than the thread pool. The pauses let heartbeats through. */
export async function forEachFile<T>(
  items: readonly T[],
  work: (item: T) => unknown,
  signal?: AbortSignal,
): Promise<void> {
  let done = 0;
  signal?.throwIfAborted();
  for (const item of items) {
    const pending = work(item);
    if (pending instanceof Promise) await pending;
    if (done % FILES_PER_REPORT === 0) noteProgress();
    if (++done % FILES_PER_TURN === 0) await breathe(undefined, { signal });
  }
}

function dataFile(name: string, stats: Stats): DataFile {
  const { ino, size, blocks, mtimeMs, ctimeMs } = stats;
  return { name, ino, size, blocks, mtimeMs, ctimeMs, isTable: TABLE.test(name) && stats.isFile(), isSealed: false };
}

function markSealed(directory: string, files: DataFile[]): void {
  const numberOf = ({ name }: DataFile): number => Number.parseInt(name, 10);
  const tables = files.filter(({ isTable }) => isTable).map(numberOf);
  if (tables.length === 0) return;
  const limit = sealedBelow(
    directory,
    tables,
    files.filter(({ isTable }) => !isTable).map(({ name }) => name),
  );
  for (const [at, file] of files.entries()) {
    const isSealed = file.isTable && numberOf(file) < limit;
    if (isSealed !== file.isSealed) files[at] = { ...file, isSealed };
  }
}

/** A path on the disk, and the same as the scope names it. */
interface Place {
  readonly real: string;
  readonly named: string;
}

/** A symlink to a directory, which is either the way to more data or itself a part of the data. */
interface DirectoryLink extends Place {
  readonly target: string;
  readonly stats: Stats;
  readonly parent: DataDirectory;
}

class Walk {
  readonly #scope: Scope;
  readonly #signal: AbortSignal | undefined;
  readonly #coverage: (path: string) => Coverage;
  readonly #home: string;
  readonly #listings: ReadonlyMap<string, Listing> | undefined;
  readonly #live: ReadonlySet<string>;
  readonly #mounts = mountPoints();
  /** Grows during the walk. */
  readonly #roots: Place[];
  readonly #directoryLinks: DirectoryLink[] = [];
  readonly #otherLinks: string[] = [];
  readonly #walked = new Map<string, DataDirectory>();
  readonly #covered: string[] = [];
  readonly #keys: string[] = [];
  #files = 0;

  constructor(scope: Scope, signal: AbortSignal | undefined, listings?: ReadonlyMap<string, Listing>) {
    this.#listings = listings;
    this.#scope = scope;
    this.#signal = signal;
    this.#coverage = coverageOf(scope);
    this.#home = resolveLinks(scope.dataDir);
    this.#live = new Set(
      scope.livePaths.flatMap((path) => [join(resolveLinks(dirname(path)), basename(path)), resolveLinks(path)]),
    );
    const elsewhere = scope.paths.filter((path) => path.startsWith('/'));
    this.#roots = [
      { real: this.#home, named: '' },
      ...elsewhere.map((named) => ({ real: resolveLinks(named), named })),
    ];
    this.#covered.push(...elsewhere);
  }

  async run(): Promise<Survey> {
    const volumes: Volume[] = [];
    for (let place = this.#nextRoot(); place !== undefined; place = this.#nextRoot()) {
      const volume: Volume = { root: place.real, directories: [] };
      const stats = lstatIfThere(place.real);
      if (!stats?.isDirectory()) throw new AgentError('no_checkpoint', `${place.real} is not a directory`);
      await this.#directory(volume, place, stats);
      // A wildcard also leads into places without data, such as a release.
      const hasData = volume.directories.some(({ isCovered, files }) => isCovered || files.length > 0);
      if (hasData || volumes.length === 0) volumes.push(volume);
    }
    const outwardLinks = this.#otherLinks
      .map((link) => ({ link, target: resolveLinks(link) }))
      .filter(({ target }) => !this.#walked.get(dirname(target))?.isCovered && lstatIfThere(target)?.isFile());
    return { volumes, covered: this.#covered.toSorted(), keys: this.#keys, outwardLinks };
  }

  /** Symlinks come last, the outermost target first: one that leads to data which is known by then is saved as a link. */
  #nextRoot(): Place | undefined {
    if (this.#roots.length > 0) return this.#roots.shift();
    const links = this.#directoryLinks.sort((a, b) => a.target.length - b.target.length || (a.real < b.real ? -1 : 1));
    for (let link = links.shift(); link !== undefined; link = links.shift()) {
      const { real, named, target, stats, parent } = link;
      if (!this.#walked.has(target)) {
        if (isWithin(this.#home, target) || [0, lstatIfThere(target)?.uid].includes(stats.uid))
          return { real: target, named };
        throw new AgentError('no_checkpoint', `the symlink ${real} leads to ${target}, which another user owns`);
      }
      if (this.#scope.savesInnerLinks && this.#coverage(named) === 'covered')
        parent.files.push(dataFile(basename(real), stats));
    }
    return undefined;
  }

  async #directory(volume: Volume, place: Place, stats: Stats): Promise<void> {
    const { real, named } = place;
    if (this.#walked.has(real)) return;
    const isCovered = this.#coverage(named) === 'covered';
    const { tables, names } = this.#listings?.get(real) ?? { tables: [], names: await namesInFolder(real) };
    const directory: DataDirectory = { path: relative(volume.root, real), stats, isCovered, files: [...tables] };
    volume.directories.push(directory);
    this.#walked.set(real, directory);
    this.#files += names.length;
    if (this.#files > MOST_FILES) throw new AgentError('no_checkpoint', `the data has more than ${MOST_FILES} files`);
    const visit = (name: string): unknown => {
      const found = lstatIfThere(`${real}/${name}`);
      if (found === undefined) return requireReadableName(real, name);
      const file = dataFile(name, found);
      // Nearly every file is a table, which needs none of the other questions.
      if (isCovered && file.isTable) return directory.files.push(file);
      return this.#entry(volume, directory, { real: join(real, name), named: join(named, name) }, found);
    };
    await forEachFile(names, visit, this.#signal);
    markSealed(real, directory.files);
  }

  async #entry(volume: Volume, parent: DataDirectory, place: Place, stats: Stats): Promise<unknown> {
    const { real, named } = place;
    const name = basename(real);
    if (hasLiveName(this.#scope, name)) return this.#keys.push(real);
    const coverage = this.#coverage(named);
    if (coverage === 'outside' || isNeverData(name) || this.#live.has(real)) return;
    if (stats.isFile() && holdsKeyOrSigningState(real, stats.size)) return this.#keys.push(real);
    if (coverage === 'covered' && (!parent.isCovered || named === name)) this.#covered.push(named);
    if (stats.isDirectory()) {
      const isMounted = this.#mounts.has(real) || stats.dev !== parent.stats.dev;
      return isMounted ? this.#roots.push(place) : this.#directory(volume, place, stats);
    }
    if (stats.isSymbolicLink() && this.#mayLeadToData(real))
      return this.#directoryLinks.push({ ...place, target: resolveLinks(real), stats, parent });
    if (coverage !== 'covered' || !(stats.isFile() || stats.isSymbolicLink())) return;
    if (this.#mounts.has(real))
      throw new AgentError('no_checkpoint', `${real} is a mounted file, which cannot be replaced`);
    if (stats.isSymbolicLink()) this.#otherLinks.push(real);
    return parent.files.push(dataFile(name, stats));
  }

  #mayLeadToData(link: string): boolean {
    const target = resolveLinks(link);
    const stats = lstatIfThere(target);
    if (!stats?.isDirectory() || isWithin(target, link) || isWithin(target, this.#home)) return false;
    const inside = isWithin(this.#home, target) ? relative(this.#home, target) : null;
    const names = (inside ?? basename(target)).split('/');
    if (names.some((name) => hasLiveName(this.#scope, name) || isNeverData(name)) || this.#live.has(target))
      return false;
    return inside === null || (this.#scope.paths.length > 0 && this.#coverage(inside) !== 'covered');
  }
}

/** A file may vanish while the node runs. One whose name is not UTF-8 only seems to. */
function requireReadableName(directory: string, name: string): void {
  if (name.includes('\uFFFD')) throw new AgentError('no_checkpoint', `a file name in ${directory} is not UTF-8`);
}
