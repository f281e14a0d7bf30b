import { chmodSync, chownSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { syncFolder } from '../../host/atomic-file.ts';
import { LISTABLE, lostProtection } from '../../host/listable-directory.ts';
import { ancestorsOf, isWithin } from '../../host/resolve-links.ts';
import { inventoryPath } from './inventory.ts';
import { lstatIfThere } from './tree-entry.ts';

export interface TreeSwitch {
  /** The new files. They are moved, so this directory is used up. */
  readonly from: string;
  readonly to: string;
  /** The absolute paths of the binary, and of all new files, below `to`. */
  readonly binary: string;
  readonly incoming: ReadonlySet<string>;
  /** The absolute paths that may be replaced or removed. Everything else stays as it is. */
  readonly outgoing: ReadonlySet<string>;
  /** Receives what is replaced, because deleting it would add to the downtime. Its existence marks a started switch. */
  readonly trash: string;
  /** The switch has not started, although `trash` exists: it was made in advance. */
  readonly isNew?: boolean;
}

/**
 * Replaces one release's files with another's, by renames only. A directory that holds nothing but outgoing files is
 * exchanged as a whole, so the time does not grow with the release. The operator's files are never moved.
 *
 * It is safe to repeat after a crash. The inventory and the binary change last, so the new release is not identified
 * before it is complete.
 */
export async function switchTree(job: TreeSwitch): Promise<void> {
  const isResumed = !job.isNew && lstatIfThere(job.trash) !== null;
  if (mkdirSync(job.trash, { recursive: true, mode: LISTABLE }) !== undefined) chmodSync(job.trash, LISTABLE);
  await new Switch(job, isResumed).run();
}

/** The calls are synchronous, because the node is down meanwhile and each takes microseconds. */
class Switch {
  readonly #job: TreeSwitch;
  readonly #isResumed: boolean;
  readonly #changed = new Set<string>();
  readonly #emptied = new Set<string>();
  #aboveOutgoing: Set<string> | null = null;
  #discarded: number;

  constructor(job: TreeSwitch, isResumed: boolean) {
    this.#job = job;
    this.#isResumed = isResumed;
    this.#discarded = isResumed ? readdirSync(job.trash).length : 0;
  }

  async run(): Promise<void> {
    if (lstatIfThere(this.#job.from) !== null) await this.#move(this.#job.from, this.#job.to);
    await this.#flush();
  }

  async #move(from: string, to: string): Promise<void> {
    const existing = lstatIfThere(to);
    const bothDirectories = existing?.isDirectory() === true && lstatIfThere(from)?.isDirectory() === true;
    // After a crash the directory may already hold some of the new files, under the same names as the old ones.
    if (bothDirectories && (this.#isResumed || !this.#isAllOutgoing(to, true))) return this.#merge(from, to);
    if (existing !== null && !bothDirectories && !this.#isAllOutgoing(to, existing.isDirectory())) return;
    if (isWithin(to, this.#job.binary)) await this.#flush();
    // A binary is replaced in one step, because other programs may start it at any time.
    if (existing !== null && to !== this.#job.binary) this.#discard(to);
    renameSync(from, to);
    this.#changed.add(dirname(to));
  }

  async #merge(from: string, to: string): Promise<void> {
    const { binary } = this.#job;
    const inventory = inventoryPath(binary);
    const waiting = new Set(readdirSync(from));
    const rank = (name: string) => 2 * Number(isWithin(join(to, name), binary)) + Number(join(to, name) === inventory);
    const names = [...new Set([...waiting, ...readdirSync(to)])].map((name) => ({ name, rank: rank(name) }));
    for (const { name } of names.sort((a, b) => a.rank - b.rank)) {
      if (join(to, name) === inventory) await this.#flush();
      if (waiting.has(name)) await this.#move(join(from, name), join(to, name));
      else this.#removeStale(join(to, name));
    }
  }

  #removeStale(path: string): void {
    if (this.#job.incoming.has(path)) return; // moved in before a crash
    if (!this.#job.outgoing.has(path) && !this.#hasOutgoingBelow(path)) return;
    const isDirectory = lstatIfThere(path)?.isDirectory() === true;
    if (this.#isAllOutgoing(path, isDirectory)) this.#discard(path);
    else if (isDirectory) for (const name of readdirSync(path)) this.#removeStale(join(path, name));
  }

  #hasOutgoingBelow(path: string): boolean {
    this.#aboveOutgoing ??= new Set(
      [...new Set([...this.#job.outgoing].map(dirname))].flatMap((at) => [at, ...ancestorsOf(at)]),
    );
    return this.#aboveOutgoing.has(path);
  }

  #isAllOutgoing(path: string, isDirectory: boolean): boolean {
    if (!this.#job.outgoing.has(path)) return false;
    if (!isDirectory) return true;
    const children = readdirSync(path, { withFileTypes: true });
    return children.every((child) => this.#isAllOutgoing(`${path}/${child.name}`, child.isDirectory()));
  }

  #discard(path: string): void {
    this.#protectLike(dirname(path));
    this.#discarded += 1;
    renameSync(path, join(this.#job.trash, String(this.#discarded)));
    this.#changed.add(dirname(path));
  }

  /** The trash is still there when the node starts, so it is closed only as far as its files' directory was. */
  #protectLike(directory: string): void {
    if (this.#emptied.has(directory)) return;
    this.#emptied.add(directory);
    const { trash } = this.#job;
    const like = lostProtection(directory, trash);
    const now = like && lstatIfThere(trash);
    if (like === null || now === null) return;
    const isMixed = (now.mode & 0o001) === 0 && (now.uid !== like.uid || now.gid !== like.gid);
    chmodSync(trash, isMixed ? 0o700 : 0o700 | (now.mode & like.mode & 0o050));
    if (process.getuid?.() === 0) chownSync(trash, isMixed && now.uid !== like.uid ? 0 : like.uid, like.gid);
  }

  async #flush(): Promise<void> {
    await Promise.all([...this.#changed].map(syncFolder));
    this.#changed.clear();
  }
}
