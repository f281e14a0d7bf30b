import { type ArchiveEntry, archiveRefused } from './archive-entry.ts';

const MAX_ENTRIES = 50_000;
const MAX_NAME_LENGTH = 1024;
/** No file of a release is this large. */
const MAX_MEMBER_BYTES = 8 * 1024 ** 3;

/** The limits of one archive, whatever its format. Each method throws RuntimeError `archive_refused`. */
export class ArchiveLimits {
  readonly #url: string;
  readonly #mostBytes: number;
  #entries = 0;
  #declaredBytes = 0;

  constructor(url: string, archiveBytes: number) {
    this.#url = url;
    // Releases compress about threefold. An archive that expands a hundredfold is a decompression bomb.
    this.#mostBytes = Math.max(64 * 1024 ** 2, 100 * archiveBytes);
  }

  /** Counts an entry by its header, before any of it is unpacked. */
  admit({ name, sizeBytes }: ArchiveEntry): void {
    if (name.length > MAX_NAME_LENGTH) {
      throw archiveRefused(this.#url, `the name "${name.slice(0, 40)}…" has more than ${MAX_NAME_LENGTH} characters`);
    }
    if (sizeBytes > MAX_MEMBER_BYTES) {
      throw archiveRefused(this.#url, `"${name}" declares ${sizeBytes} bytes; the limit is ${MAX_MEMBER_BYTES}`);
    }
    this.#declaredBytes += sizeBytes;
    this.checkEntries(++this.#entries);
    this.checkBytes(this.#declaredBytes);
  }

  checkEntries(count: number): void {
    if (count > MAX_ENTRIES) throw archiveRefused(this.#url, `it has more than ${MAX_ENTRIES} entries`);
  }

  checkBytes(unpacked: number): void {
    if (unpacked > this.#mostBytes) {
      throw archiveRefused(this.#url, `it grows to more than ${this.#mostBytes} bytes while it is unpacked`);
    }
  }
}
