/** A part of the control plane that runs in this process until it is stopped. */
export interface RunningRole {
  readonly name: string;
  /** The listen address, for display. Empty if the role does not listen. */
  readonly address: string;
  /** Rejects on a fatal error and never resolves. */
  readonly failed: Promise<never>;
  /** Stops accepting work, finishes current work and releases resources. */
  stop(): Promise<void>;
}

/** For roles that never end by themselves. */
export const NEVER_FAILS: Promise<never> = new Promise(() => undefined);
