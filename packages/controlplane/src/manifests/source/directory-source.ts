import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { chainPathOf, isSafeName } from '@hoodcloud/domain/chain-config/chain-paths';
import {
  type ConfigSource,
  MAX_FILE_BYTES,
  type SourceEntry,
  SourceUnavailableError,
  TOO_LARGE,
  UnreadableFileError,
} from './config-source.ts';

/** File times are coarse, so a file this young can change again without a new time. */
const YOUNG_MS = 2000;

/** The config directory. Symbolic links are followed on every read, because a sync may switch them. */
export class DirectorySource implements ConfigSource {
  readonly isLocal = true;
  readonly #directory: () => string;

  constructor(directory: () => string) {
    this.#directory = directory;
  }

  get name(): string {
    return `the config directory ${this.#directory()}`;
  }

  async list(chain: string | null): Promise<SourceEntry[]> {
    const top = await readdir(this.#directory()).catch((error: NodeJS.ErrnoException) => {
      const what = isMissing(error) ? 'does not exist' : `cannot be read (${error.code})`;
      throw new SourceUnavailableError(`${this.name} ${what}`, isMissing(error));
    });
    // If `upgrades` cannot be entered, each chain reports that for its own directory.
    const chains =
      chain === null ? [...new Set([...top, ...(await this.#names('upgrades').catch(() => []))])] : [chain];
    return (await Promise.all(chains.filter(isSafeName).map((one) => this.#listChain(one)))).flat();
  }

  async read(path: string): Promise<Uint8Array | null> {
    const file = join(this.#directory(), path);
    try {
      const found = await stat(file);
      // Opening a named pipe would block.
      if (!found.isFile()) throw new UnreadableFileError('is not a regular file');
      if (found.size > MAX_FILE_BYTES) throw new UnreadableFileError(TOO_LARGE);
      return await readFile(file);
    } catch (error) {
      if (error instanceof UnreadableFileError) throw error;
      if (isMissing(error)) return null;
      throw new UnreadableFileError(`cannot be read (${(error as NodeJS.ErrnoException).code})`);
    }
  }

  async #listChain(chain: string): Promise<SourceEntry[]> {
    const paths = [`${chain}/profile.yaml`, `${chain}/profile.yaml.minisig`, `${chain}/runtime.yaml`];
    const unlisted: SourceEntry[] = [];
    for (const path of [`${chain}/templates`, `upgrades/${chain}`]) {
      try {
        paths.push(...(await this.#names(path)).map((name) => `${path}/${name}`));
      } catch (error) {
        const refusal = `${path}: the directory cannot be read (${(error as NodeJS.ErrnoException).code})`;
        if (!isMissing(error)) unlisted.push({ chain, path, version: null, refusal });
      }
    }
    const ours = paths.filter((path) => chainPathOf(path)?.chain === chain);
    const files = (await Promise.all(ours.map((path) => this.#entry(chain, path)))).flat();
    // A name such as README.md does not become a chain because `upgrades` is closed.
    const isChain = files.length > 0 || (await stat(join(this.#directory(), 'upgrades', chain)).catch(() => null));
    return isChain ? [...files, ...unlisted] : [];
  }

  #names(folder: string): Promise<string[]> {
    return readdir(join(this.#directory(), folder));
  }

  async #entry(chain: string, path: string): Promise<SourceEntry[]> {
    try {
      const found = await stat(join(this.#directory(), path), { bigint: true });
      if (found.isDirectory() && chainPathOf(path)?.kind === 'template') return [];
      const isYoung = Math.abs(Date.now() - Number(found.ctimeMs)) < YOUNG_MS;
      return [{ chain, path, version: isYoung ? null : `${found.ino}:${found.size}:${found.ctimeNs}` }];
    } catch (error) {
      // Reading the file reports any other error.
      return isMissing(error) ? [] : [{ chain, path, version: null }];
    }
  }
}

function isMissing(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'ENOTDIR';
}
