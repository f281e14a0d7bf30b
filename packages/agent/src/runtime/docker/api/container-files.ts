import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import type { ContainerView, DockerApi } from './docker-api.ts';
import { hasStatus, nullOnStatus } from './docker-error.ts';

const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** Go's `os.ModeDir`, as used in Docker's stat of a path. */
export const IS_FOLDER = 2 ** 31;
const TAR_BLOCK = 512;

/** One path that differs from the container's image. */
export interface LayerChange {
  readonly Path: string;
  readonly Kind: number;
}

interface PathStat {
  readonly size: number;
  readonly mode: number;
  /** For a symbolic link, the absolute path that it resolves to. */
  readonly linkTarget?: string;
}

/** Values of `LayerChange.Kind`. */
export const CHANGE = { modified: 0, added: 1, deleted: 2 } as const;

/** Reads the file system of a container, mounts included, whether it runs or not. */
export class ContainerFiles {
  readonly #engine: DockerApi;
  readonly #view: ContainerView;

  constructor(engine: DockerApi, view: ContainerView) {
    this.#engine = engine;
    this.#view = view;
  }

  /** Whether the path is there and is no directory. */
  async isFile(path: string): Promise<boolean> {
    return (await this.typeOf(path)) === 'file';
  }

  /** Null when the path isn't there. A symbolic link counts as a file. */
  async typeOf(path: string): Promise<'file' | 'directory' | null> {
    const stat = await this.#ask(path, (container) => pathStat(container, path));
    return stat && (stat.mode < IS_FOLDER ? 'file' : 'directory');
  }

  /** The size of the writable layer. Unlike `changes`, it does not take longer for a larger image. */
  async writtenBytes(): Promise<number> {
    const found = await this.#ask('the size', (container) => container.inspect({ size: true } as object));
    return (found as { SizeRw?: number } | null)?.SizeRw ?? 0;
  }

  /** Unpacks what `archive` returned for the path. Missing directories above it get its owner. */
  async put(path: string, archive: Buffer): Promise<void> {
    const parent = posix.dirname(path);
    const unpack = (): Promise<unknown> =>
      this.#engine.call(`copy ${path} into ${this.#view.Name.slice(1)}`, null, (docker) =>
        docker.getContainer(this.#view.Id).putArchive(archive, { path: parent }),
      );
    try {
      await unpack();
    } catch (error) {
      if (!hasStatus(error, 404) || parent === '/') throw error;
      await this.put(parent, await directoryArchive(posix.basename(parent), archive));
      await unpack();
    }
  }

  /** The path with every symbolic link in it resolved. */
  async realPath(path: string): Promise<string> {
    let resolved = '/';
    for (const name of path.split('/').filter((part) => part !== '')) {
      const next = posix.join(resolved, name);
      const stat = await this.#ask(next, (container) => pathStat(container, next));
      resolved = stat?.linkTarget || next;
    }
    return resolved;
  }

  /** Resolves a word of a command to a file, as Docker resolves an executable; null when there is none. */
  async find(word: string): Promise<string | null> {
    const { Env, WorkingDir } = this.#view.Config;
    const searchPath = Env?.findLast((entry) => entry.startsWith('PATH='))?.slice('PATH='.length) ?? DEFAULT_PATH;
    const workingDir = String(WorkingDir || '/');
    for (const directory of word.includes('/') ? ['.'] : [...searchPath.split(':'), '.']) {
      const path = posix.resolve(workingDir, directory, word);
      if (await this.isFile(path)) return path;
    }
    return null;
  }

  /** A tar archive of a file or a directory; null when it isn't there. */
  archive(path: string): Promise<Buffer | null> {
    return this.#ask(path, async (container) => buffer(await container.getArchive({ path })));
  }

  /** The content of a regular file with a short name; empty when it isn't there. */
  async text(path: string): Promise<string> {
    const archive = await this.archive(path);
    for (let at = 0; archive !== null && at + TAR_BLOCK <= archive.length;) {
      const size = Number.parseInt(archive.toString('ascii', at + 124, at + 136), 8) || 0;
      const isRegular = archive.toString('ascii', at + 156, at + 157) === '0';
      if (isRegular) return archive.toString('latin1', at + TAR_BLOCK, at + TAR_BLOCK + size);
      at += TAR_BLOCK * (1 + Math.ceil(size / TAR_BLOCK));
    }
    return '';
  }

  /** What the container has written outside its mounts. */
  async changes(): Promise<readonly LayerChange[]> {
    const changes = await this.#ask('the changed files', (container) => container.changes());
    return Array.isArray(changes) ? changes : [];
  }

  async #ask<T>(what: string, work: (container: Docker.Container) => Promise<T>): Promise<T | null> {
    const { Id, Name } = this.#view;
    const answer = this.#engine.call(`read ${what} of ${Name.slice(1)}`, null, (docker) =>
      work(docker.getContainer(Id)),
    );
    return answer.catch(nullOnStatus(404));
  }
}

/** `HEAD /containers/{id}/archive` returns its result in a header. */
export async function pathStat(container: Docker.Container, path: string): Promise<PathStat> {
  const answer = (await container.infoArchive({ path })) as { headers?: Record<string, string>; resume?: () => void };
  answer.resume?.(); // an unread response keeps its socket open
  const header = answer.headers?.['x-docker-container-path-stat'] ?? '';
  return JSON.parse(Buffer.from(header, 'base64').toString('utf8'));
}

async function directoryArchive(name: string, ownedLike: Buffer): Promise<Buffer> {
  const { Header } = await import('tar'); // loaded on demand, to keep the agent's memory low
  const first = new Header(ownedLike);
  const { uid = 0, gid = 0 } =
    first.type === 'ExtendedHeader'
      ? new Header(ownedLike, TAR_BLOCK * (1 + Math.ceil((first.size ?? 0) / TAR_BLOCK)))
      : first;
  const archive = Buffer.alloc(3 * TAR_BLOCK);
  new Header({ path: `${name}/`, type: 'Directory', mode: 0o755, uid, gid, size: 0, mtime: new Date() }).encode(
    archive,
  );
  return archive;
}
