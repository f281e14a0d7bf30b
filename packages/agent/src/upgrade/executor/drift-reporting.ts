/** A config that was edited on the host since the agent last wrote it, or that the agent never wrote. */
export interface ConfigDrift {
  readonly path: string;
  /** The lines of the host's file that differ, e.g. `3-4, 10`; empty if unknown. */
  readonly places: string;
  /** Unified diff from the last written content to the current one; empty unless the chain allows reporting it. */
  readonly diff: readonly string[];
  /** The upgrade overwrote the edit. */
  readonly overwritten: boolean;
  /** No upgrade had written the file, so `places` and `diff` compare it with the new content. */
  readonly firstWrite?: boolean;
}

/** How config drift is reported. */
export interface DriftReporting {
  readonly showDiff: boolean;
  /** The content that the agent last wrote; null if no attempt record has it any more. */
  readonly lastWritten: (path: string, checksum: string) => Promise<Uint8Array | null>;
  readonly report: (drift: ConfigDrift) => void;
}
