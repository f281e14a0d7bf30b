import { profilePath } from '@hoodcloud/domain/chain-config/chain-paths';
import type { ChainFile, FilesByPath } from '@hoodcloud/domain/chain-config/next-snapshot';
import { SourceUnavailableError } from './source/config-source.ts';
import { DirectorySource } from './source/directory-source.ts';
import { SourceReader } from './source/source-reader.ts';

/** The bytes behind `ChainFiles` and `FileReader`. The roles get them from `ConfigSnapshots`. */
export interface ConfigFiles {
  /** The chains that have a profile, valid or not. */
  chains(): Promise<string[]>;
  /** A chain's files in force. It is cheap enough for every heartbeat, and safe to call in a transaction. */
  inForce(chain: string): Promise<FilesByPath>;
  /** Loads the chain again and returns its files for new work, including the rejected ones. */
  latest(chain: string): Promise<FilesByPath>;
  /** The hash of a file as it was last seen, valid or not; null when it is gone. */
  lastHash(chain: string, path: string): Promise<string | null>;
}

/** Returns the config directory. Called on every read, because a sync may move it (spec "Manifest Loader"). */
export type ConfigDirProvider = () => string;

/** A directory is read as it is, without a snapshot. That suits tools that have no database. */
export function configFilesOf(from: ConfigFiles | ConfigDirProvider): ConfigFiles {
  if (typeof from !== 'function') return from;
  const reader = new SourceReader(new DirectorySource(from), 'source');
  const read = (chain: string | null): Promise<Map<string, ChainFile[]>> =>
    reader.read(chain).catch((error: unknown) => {
      if (error instanceof SourceUnavailableError && error.isAbsent) return new Map();
      throw error;
    });
  return unchecked(
    async (chain) => new Map((await read(chain)).get(chain)?.map((file) => [file.path, file])),
    async () =>
      [...(await read(null))]
        .filter(([chain, files]) => files.some(({ path }) => path === profilePath(chain)))
        .map(([chain]) => chain),
  );
}

/** One chain's files, unchanging, so that a request sees one state of them. */
export function fixedFiles(chain: string, files: FilesByPath): ConfigFiles {
  return unchecked(
    async () => files,
    async () => (files.has(profilePath(chain)) ? [chain] : []),
  );
}

function unchecked(read: ConfigFiles['inForce'], chains: ConfigFiles['chains']): ConfigFiles {
  const lastHash = async (chain: string, path: string) => (await read(chain)).get(path)?.hash ?? null;
  return { chains, inForce: read, latest: read, lastHash };
}

/** The files as they would be with these stored too. A file of the source wins. */
export function withStored(files: FilesByPath, stored: readonly ChainFile[]): FilesByPath {
  const added = stored.filter(({ path }) => files.get(path)?.origin !== 'source');
  return new Map([...files, ...added.map((file) => [file.path, file] as const)]);
}
