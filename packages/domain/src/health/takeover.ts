import { type KeyHolder, signs } from '../guards/start-ban.ts';
import { signingBaseline, withLateSigner } from './baseline.ts';
import type { Baseline, HealthInput } from './health-input.ts';
import type { HealthVerdict } from './health-verdict.ts';
import { readingsOfCheck } from './stops-by-hand.ts';

/** The longest heartbeat interval. An older report of another node may be from before a failover. */
const SAME_TIME_MS = 10_000;

/** A key that a standby first shows in its health check. A person may have put it there while nobody was listening. */
export interface GainedKey {
  readonly identity: string;
  /** Epoch milliseconds. */
  readonly seenAt: number;
  /** The baseline of a node that has taken this key over. */
  readonly baseline: Baseline;
}

/** Null unless the verdict holds a key against a node that did not sign before. */
export function gainedKey(verdict: HealthVerdict, input: HealthInput): GainedKey | null {
  const { baseline } = input;
  if (baseline?.signing?.standing !== 'inactive' || verdict.kind === 'healthy') return null;
  if (!verdict.reasons.some(({ code }) => code === 'keys_added' || code === 'keys_changed')) return null;
  const readings = readingsOfCheck(input);
  const identity = readings.findLast(({ signing }) => signing?.keys)?.signing?.keys?.identity;
  const withKey = readings.filter(({ signing }) => signing?.keys?.identity === identity);
  const first = withKey.find(({ signing }) => signing?.standing) ?? withKey[0];
  if (!identity || !first?.signing) return null;
  return { identity, seenAt: first.receivedAt, baseline: withLateSigner(baseline, first.signing) };
}

/**
 * Whether a standby has replaced the nodes that had its key, or signs beside one. `so_far`: none of them is seen to
 * run, but one may be about to. After `taken_over`, one that starts is the second signer, and the standby is not.
 * @param holders the other nodes that had the key when they last ran
 */
export function takeoverOf(
  { seenAt }: Pick<GainedKey, 'seenAt'>,
  holders: readonly KeyHolder[],
): 'second_signer' | 'so_far' | 'taken_over' {
  if (holders.some((one) => signs(one) && one.loadedAt > seenAt - SAME_TIME_MS)) return 'second_signer';
  return holders.every(({ state, isReporting }) => state === 'stopped' || !isReporting) ? 'taken_over' : 'so_far';
}

/** A key that a node no longer has in its health check. A person may have taken it away while the node was down. */
export interface LostKey {
  readonly identity: string;
  /** The baseline of a node that has handed this key over. */
  readonly baseline: Baseline;
}

/** Null unless the verdict holds the loss of a key against the node, and a person may be the cause. */
export function lostKey(verdict: HealthVerdict, input: HealthInput): LostKey | null {
  const { baseline } = input;
  if (verdict.kind === 'healthy' || !verdict.reasons.some(({ code }) => code === 'keys_changed')) return null;
  const identity = baseline?.signing?.keys?.identity;
  const now = readingsOfCheck(input).findLast(({ signing }) => signing?.keys)?.signing;
  if (!baseline || !identity || !now || (now.standing ?? 'inactive') !== 'inactive') return null;
  // Nobody has taken away a key that is still in its file. The release has lost it, and would lose the successor's too.
  if (now.ignoredKey) return null;
  return { identity, baseline: { ...baseline, signing: signingBaseline([now]) } };
}
