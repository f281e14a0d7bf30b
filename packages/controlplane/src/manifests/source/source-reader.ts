import { createHash } from 'node:crypto';
import type { ChainFile } from '@hoodcloud/domain/chain-config/next-snapshot';
import { type ConfigSource, type SourceEntry, UnreadableFileError } from './config-source.ts';

const READS_AT_ONCE = 16;

/** `sha256:<hex>` of raw bytes. */
export function contentHashOf(bytes: Uint8Array): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}

export function chainFile(path: string, origin: ChainFile['origin'], content: Uint8Array): ChainFile {
  return { path, origin, content, hash: contentHashOf(content) };
}

/** Reads only the files whose version changed. An unchanged file stays the same object, so it is parsed only once. */
export class SourceReader {
  readonly #source: ConfigSource;
  readonly #origin: ChainFile['origin'];
  readonly #known = new Map<string, SourceEntry & { readonly file: ChainFile }>();

  constructor(source: ConfigSource, origin: ChainFile['origin']) {
    this.#source = source;
    this.#origin = origin;
  }

  /**
   * The files of one chain or, with null, of all, by chain.
   * @throws SourceUnavailableError
   */
  async read(chain: string | null): Promise<Map<string, ChainFile[]>> {
    const entries = await this.#source.list(chain);
    const listed = new Set(entries.map(({ path }) => path));
    for (const known of this.#known.values()) {
      if ((chain === null || known.chain === chain) && !listed.has(known.path)) this.#known.delete(known.path);
    }
    const byChain = new Map<string, ChainFile[]>();
    for (let start = 0; start < entries.length; start += READS_AT_ONCE) {
      const reads = entries.slice(start, start + READS_AT_ONCE).map(async (entry) => {
        const file = await this.#file(entry);
        if (file === null) return;
        const files = byChain.get(entry.chain) ?? [];
        files.push(file);
        byChain.set(entry.chain, files);
      });
      await Promise.all(reads);
    }
    return byChain;
  }

  async #file(entry: SourceEntry): Promise<ChainFile | null> {
    const { path, version, refusal } = entry;
    if (refusal) return { ...chainFile(path, this.#origin, new Uint8Array()), refusal: [refusal] };
    const known = this.#known.get(path);
    if (version !== null && known?.version === version) return known.file;
    try {
      const content = await this.#source.read(path);
      if (content === null) return null;
      const read = chainFile(path, this.#origin, content);
      const file = read.hash === known?.file.hash ? known.file : read;
      this.#known.set(path, { ...entry, file });
      return file;
    } catch (error) {
      if (!(error instanceof UnreadableFileError)) throw error;
      return { ...chainFile(path, this.#origin, new Uint8Array()), refusal: [`${path}: the file ${error.message}`] };
    }
  }
}
