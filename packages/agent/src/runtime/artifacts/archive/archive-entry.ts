/** An archive on the disk. */
export interface ArchiveToRead {
  readonly path: string;
  /** For messages. */
  readonly url: string;
  readonly signal: AbortSignal;
}

/** One entry of a tar or zip archive. Its name never leads outside the archive. */
export interface ArchiveEntry {
  /** Without a leading "./" or a trailing "/"; empty for the archive's own directory. */
  readonly name: string;
  readonly type: 'file' | 'directory' | 'symlink' | 'hardlink' | 'other';
  /** What the entry is, for a message about one that is not a regular file. */
  readonly description: string;
  readonly sizeBytes: number;
  /** Null if the archive stores no Unix modes, as zips from Windows and Java do. */
  readonly mode: number | null;
  /** Where a link points. */
  readonly target: () => Promise<string>;
  /** May be read once, before the visitor resolves. */
  readonly content: () => Promise<AsyncIterable<Uint8Array>>;
}

/** Called for one entry at a time, in the archive's order. */
export type EntryVisitor = (entry: ArchiveEntry) => Promise<void>;
