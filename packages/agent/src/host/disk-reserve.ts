import { randomBytes } from 'node:crypto';
import { closeSync, fstatSync, linkSync, lstatSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errnoOf } from '../errors/agent-error.ts';
import { replaceFile, syncFolder } from './atomic-file.ts';
import { checksumOf } from './file-hash.ts';
import { nearestExisting } from './free-space.ts';
import { areWritable, explainingHostErrors } from './host-error.ts';
import { lostProtection, makeListable } from './listable-directory.ts';
import { namesInFolder, withFile } from './read-if-there.ts';
import { readJson } from './record-file.ts';
import { keptName, spareName, withReserveIn } from './reserve-access.ts';

const LEDGER = 'reserve.json';
const CHUNK_BYTES = 1 << 20;
/** Link errors that mean "not here" rather than a broken disk. */
const CANNOT_LINK = ['EPERM', 'EXDEV', 'EMLINK', 'ENOTSUP'];

/** Lists a reserve's directories. It is on disk before they are, so a crash cannot orphan one. */
interface Ledger {
  readonly attemptId: string;
  readonly directories: readonly string[];
}

/**
 * Disk space that one component's rollback can count on. It is kept in `{state_dir}/reserve`, and in one hidden
 * directory on each further mount, because a rename cannot cross mounts.
 */
export class DiskReserve {
  readonly #home: string;

  constructor(stateDir: string, binaryName: string) {
    this.#home = join(stateDir, 'reserve', binaryName);
  }

  /**
   * Replaces any earlier reserve with what `describe` asks for.
   * @throws HostError `disk_full`, `read_only`
   */
  async fill(attemptId: string, describe: (needs: ReserveBuilder) => Promise<void>): Promise<void> {
    await explainingHostErrors('reserve disk space for a rollback', async () => {
      await this.release();
      await mkdir(this.#home, { recursive: true, mode: 0o700 });
      const record = async (directories: readonly string[]) => {
        await replaceFile(join(this.#home, LEDGER), JSON.stringify({ attemptId, directories } satisfies Ledger));
        await Promise.all([dirname(this.#home), dirname(dirname(this.#home))].map(syncFolder));
      };
      await record([this.#home]);
      await describe(new ReserveBuilder(this.#home, record));
    });
  }

  /** The attempt that it was filled for: null if there is no reserve, and empty if a crash left it without a ledger. */
  async owner(): Promise<string | null> {
    if (lstatSync(this.#home, { throwIfNoEntry: false }) === undefined) return null;
    return (await this.#ledger())?.attemptId ?? '';
  }

  /** Runs `work`, whose writes use the reserve if the disk is full. */
  async use<T>(work: () => Promise<T>): Promise<T> {
    return withReserveIn(await this.#directories(), work);
  }

  /** Frees the ballast. @returns whether there was any */
  async dropBallast(): Promise<boolean> {
    let dropped = false;
    for (const directory of await this.#directories()) {
      for (const name of await namesInFolder(directory).catch(() => [])) {
        if (!name.startsWith('ballast-')) continue;
        // A read-only file system must not keep the others from getting their space.
        await rm(join(directory, name)).catch(() => undefined);
        dropped = true;
      }
    }
    return dropped;
  }

  /** False while one of its file systems is full or read-only. */
  async isWritable(): Promise<boolean> {
    return areWritable([dirname(dirname(this.#home)), ...(await this.#directories())]);
  }

  /** Removes it all, the ledger last. Idempotent. */
  async release(): Promise<void> {
    for (const directory of await this.#directories()) {
      if (directory === this.#home || lstatSync(directory, { throwIfNoEntry: false }) === undefined) continue;
      await rm(directory, { recursive: true, force: true });
      await syncFolder(dirname(directory));
    }
    await rm(this.#home, { recursive: true, force: true });
  }

  async #directories(): Promise<readonly string[]> {
    return (await this.#ledger())?.directories ?? [];
  }

  /** A damaged ledger must not stop a rollback, which usually needs no reserve. */
  async #ledger(): Promise<Ledger | null> {
    return readJson<Ledger>(join(this.#home, LEDGER)).catch(() => null);
  }
}

/**
 * Fills a reserve. Kept and spare files are safe from other writers. Ballast is not, and is for what cannot use them:
 * other programs, and copy-on-write file systems. The first folder named on a mount gets that mount's directory.
 */
export class ReserveBuilder {
  readonly #home: string;
  readonly #record: (directories: readonly string[]) => Promise<void>;
  readonly #places: (Mount & { readonly directory: string })[];
  #serial = 0;

  constructor(home: string, record: (directories: readonly string[]) => Promise<void>) {
    this.#home = home;
    this.#record = record;
    this.#places = [{ ...mountOf(home), directory: home }];
  }

  /** Keeps the file or symlink itself, as a hard link, so that a rename brings it back. It takes no further space. */
  async keep(path: string): Promise<void> {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return;
    if (!tryLink(path, await this.pathFor(path, dirname(path)))) await this.ballast(dirname(path), stats.size);
  }

  /** Where `keptFor(path)` looks, on the mount of `folder`. */
  async pathFor(path: string, folder: string): Promise<string> {
    return join(await this.#directoryOn(folder, true), keptName(path));
  }

  /** Adds files that `replaceFile` can overwrite in `folder`, one for each write. */
  async spares(folder: string, bytes: number, count: number): Promise<void> {
    const directory = await this.#directoryOn(folder);
    const content = randomBytes(bytes); // zeros take no space on a file system that compresses
    for (let made = 0; made < count; made += 1) {
      writeFileSync(join(directory, spareName(bytes, ++this.#serial)), content, { mode: 0o600 });
    }
  }

  /** Takes blocks and inodes on the file system of `folder` until `dropBallast`. */
  async ballast(folder: string, bytes: number, inodes = 1): Promise<void> {
    const { device } = mountOf(await nearestExisting(folder));
    const directory = this.#places.find((one) => one.device === device)?.directory ?? (await this.#directoryOn(folder));
    const next = () => join(directory, `ballast-${++this.#serial}`);
    for (let made = 1; made < inodes; made += 1) writeFileSync(next(), '', { mode: 0o600 });
    const chunk = randomBytes(Math.min(bytes, CHUNK_BYTES));
    await withFile(open(next(), 'w', 0o600), async (file) => {
      for (let left = bytes; left > 0; left -= chunk.length) await file.writeFile(chunk.subarray(0, left));
      // Otherwise the kernel may write it during the downtime, and delay the fsyncs there.
      if (bytes > CHUNK_BYTES) await file.sync();
    });
  }

  /** @param holdsLinks the files of `wanted` get hard links there, which must not be easier to reach than they are */
  async #directoryOn(wanted: string, holdsLinks = false): Promise<string> {
    const folder = await nearestExisting(wanted);
    const mount = mountOf(folder);
    const isSafe = (directory: string): boolean =>
      !holdsLinks || directory === this.#home || lostProtection(folder, directory) === null;
    const known = this.#places.find(
      ({ id, device, directory }) => id === mount.id && device === mount.device && isSafe(directory),
    );
    if (known !== undefined) return known.directory;
    // In a release's directory, names with this prefix count as the agent's and not the operator's.
    const directory = join(folder, `.download-reserve.${checksumOf(this.#home).slice(-8)}`);
    await this.#record([...this.#places.map((one) => one.directory), directory]);
    await rm(directory, { recursive: true, force: true });
    await makeListable(directory);
    this.#places.push({ ...mount, directory });
    return directory;
  }
}

/** @returns false if the file system or the file's owner does not allow the hard link */
export function tryLink(existing: string, path: string): boolean {
  try {
    linkSync(existing, path);
    return true;
  } catch (error) {
    if (errnoOf(error) === 'EEXIST') return true;
    if (CANNOT_LINK.includes(errnoOf(error) ?? '')) return false;
    throw error;
  }
}

/** Bind mounts share a device, and btrfs subvolumes share a mount. A rename needs both to match. */
interface Mount {
  readonly id: string;
  readonly device: number;
}

function mountOf(folder: string): Mount {
  const descriptor = openSync(folder, 'r');
  try {
    const id = /^mnt_id:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[1] ?? '';
    return { id, device: fstatSync(descriptor).dev };
  } finally {
    closeSync(descriptor);
  }
}
