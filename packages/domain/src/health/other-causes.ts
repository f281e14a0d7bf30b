import { isHalted } from './chain-height.ts';
import type { WatchInput } from './upgrade-watch.ts';

/** What may trouble a watched node, apart from its release. */
export interface OtherCauses {
  /** An unchanged node answers. Otherwise a release that stalls every node would pass for a halt of the chain. */
  readonly hasWitness: boolean;
  /** The chain has sentries, and all of them are down. */
  readonly areSentriesDown: boolean;
  /** When the latest attempt on a sentry began, if it is running or has just ended. */
  readonly sentryChangedAt: number | null;
}

/** Longer than a heartbeat's interval, and shorter than any trouble must last. */
const RECENT_MS = 15_000;

/** Up to when something else explains a node's trouble, in epoch milliseconds; null if nothing does now. */
export function excusedUntil(input: WatchInput & OtherCauses, isBehindSentries: boolean): number | null {
  const { now, chain, passedAt, hasWitness, areSentriesDown, sentryChangedAt } = input;
  const recent = input.readings.filter(({ receivedAt }) => receivedAt > now - RECENT_MS);
  const getsNoBlocks = new Set(recent.map(({ height }) => height)).size === 1;
  if ((areSentriesDown && (isBehindSentries || getsNoBlocks)) || (hasWitness && isHalted(chain, now))) return now;
  // Either release may be the cause, so the node stays in doubt until the sentry has been judged.
  return getsNoBlocks && (sentryChangedAt ?? 0) > passedAt ? now - RECENT_MS : null;
}
