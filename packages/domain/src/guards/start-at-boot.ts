/**
 * A node that has run for longer has either been joined by a second signer already or is the only one. The control
 * plane may also have missed a failover in that time, so its word no longer stops the node.
 */
export const BOOT_WINDOW_MS = 600_000;

/** What is known about a service after its host has booted. */
export interface BootObservation {
  /** It runs or is about to, and nothing shows that a person has started it. */
  readonly isStartedByHost: boolean;
  readonly runsForMs: number;
  /** Another node has loaded its key, as far as the host has heard. */
  readonly isBanned: boolean;
  /** The control plane has answered since the boot, and the other agents have had time to reach it. */
  readonly hasHeard: boolean;
}

/** A start at boot is an automatic start, so a ban ends it even if the key's holder is not known to run. */
export function bootVerdict(seen: BootObservation): 'stop' | 'wait' | 'leave' {
  if (!seen.isStartedByHost || seen.runsForMs > BOOT_WINDOW_MS) return 'leave';
  if (seen.isBanned) return 'stop';
  return seen.hasHeard ? 'leave' : 'wait';
}
