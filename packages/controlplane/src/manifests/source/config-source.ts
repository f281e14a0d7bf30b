/** A chain file as a listing shows it. */
export interface SourceEntry {
  readonly chain: string;
  readonly path: string;
  /** Changes whenever the content may have changed. Null when that cannot be told, so the file must be read. */
  readonly version: string | null;
  /** Set for a directory that cannot be listed. Taking it for empty would hide the manifest of a fork. */
  readonly refusal?: string;
}

/** Where chain files come from. */
export interface ConfigSource {
  /** For messages. */
  readonly name: string;
  /** Whether reading one file is cheap enough to do on every status request. */
  readonly isLocal: boolean;
  /**
   * The files of one chain or, with null, of all.
   * @throws SourceUnavailableError
   */
  list(chain: string | null): Promise<SourceEntry[]>;
  /**
   * Null when the file does not exist.
   * @throws UnreadableFileError when only this file is affected, otherwise SourceUnavailableError
   */
  read(path: string): Promise<Uint8Array | null>;
  close?(): Promise<void>;
}

/** Bounds what is read into memory. The parsers have lower limits of their own. */
export const MAX_FILE_BYTES = 16 * 1024 * 1024;
export const TOO_LARGE = `is larger than ${MAX_FILE_BYTES / 1024 / 1024} MiB`;

export class SourceUnavailableError extends Error {
  /** The directory does not exist, which is fine as long as no chain came from it. */
  readonly isAbsent: boolean;

  constructor(message: string, isAbsent = false) {
    super(message);
    this.name = 'SourceUnavailableError';
    this.isAbsent = isAbsent;
  }
}

/** The message continues "the file". */
export class UnreadableFileError extends Error {}
