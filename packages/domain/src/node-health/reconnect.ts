import { isCutOff } from '../signing/signing-status.ts';
import { type NodeConditions, type NodeObservation, problemOf } from './node-conditions.ts';

/** A validator that has been silent for longer may have been replaced by a host that the control plane cannot see. */
export const RECONNECT_WITHIN_MS = 600_000;
/** CometBFT dials a lost peer every five to eight seconds. */
const DIALS_WITHIN_MS = 10_000;

/**
 * Whether only a restart brings back a node that a sentry had cut off. If a peer accepts a connection and drops it
 * at once, CometBFT can count that as a success and never dial that peer again.
 * @param restoredAt when the sentry had its previous release back, in epoch milliseconds
 */
export function needsReconnect(
  { signing, lastHeartbeatAt, conditions }: NodeObservation & { readonly conditions: NodeConditions },
  sentry: NodeConditions,
  restoredAt: number,
): boolean {
  const hasHadTime = (lastHeartbeatAt ?? 0) - restoredAt >= DIALS_WITHIN_MS;
  const hasNoBlocks = isCutOff(signing) || conditions.Synced.reason?.code === 'sync_stalled';
  return hasHadTime && hasNoBlocks && conditions.Running.status === 'true' && problemOf(sentry) === null;
}
