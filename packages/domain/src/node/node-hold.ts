import { type Reason, reason } from '../reasons/reasons.ts';
import { isSameVersion, type VersionScheme } from '../release/find/version-scheme.ts';
import { isoTime } from '../time/iso-time.ts';

/** An operator's request that no rollout changes a node for a while. Rollouts wait for it to expire. */
export interface NodeHold {
  readonly actor: string;
  readonly reason: string;
  /** Epoch milliseconds. */
  readonly until: number;
}

/** An operator's request that a component stays at its version. Rollouts to another version skip the node. */
export interface NodePin {
  readonly version: string;
  readonly actor: string;
  readonly reason: string;
  /** Epoch milliseconds; null: until somebody releases it. */
  readonly until: number | null;
}

/** Why the node is not changed now; null when nobody holds it, or the hold has expired. */
export function heldReason(node: string, hold: NodeHold | null | undefined, now: number): Reason | null {
  if (!hold || now >= hold.until) return null;
  return reason('node_held', { node, actor: hold.actor, until: isoTime(hold.until), why: hold.reason });
}

/** Why a rollout to this version skips the node; null when no active pin prevents it. */
export function pinnedReason(
  pin: NodePin | null | undefined,
  targetVersion: string,
  now: number,
  scheme?: VersionScheme,
): Reason | null {
  if (!pin || isSameVersion(pin.version, targetVersion, scheme) || (pin.until !== null && now >= pin.until))
    return null;
  const until = pin.until === null ? 'somebody releases it' : isoTime(pin.until);
  return reason('node_pinned', { version: pin.version, actor: pin.actor, until, why: pin.reason });
}
