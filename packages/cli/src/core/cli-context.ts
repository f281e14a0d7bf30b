/** Where text goes; `process.stdout` fits. */
export interface Writer {
  write(text: string): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
}

/** A terminal that a full-screen view may take over, keys included. */
export interface Terminal {
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WriteStream;
}

/** Everything outside the process that a command may use. */
export interface CliContext {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly out: Writer;
  readonly err: Writer;
  /** Null or absent for a pipe or a file, which gets line output. */
  readonly terminal?: Terminal | null;
  readonly fetch: typeof fetch;
  readonly now: () => Date;
  /** The IANA zone of times in text output; the system's zone by default. */
  readonly timeZone?: string;
  /** Aborts at Ctrl-C. */
  readonly interrupted: AbortSignal;
}
