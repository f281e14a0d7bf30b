import type { ComponentReport, SigningReport } from '@hoodcloud/contracts/wire/agent-v1';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { type Signing, type SigningFacts, STANDINGS } from '@hoodcloud/domain/signing/signing';
import { factsOfExpression, judgeSigning, type SignerNode } from '@hoodcloud/domain/signing/signing-status';
import { MARKS, TURN_UNITS, TURNS_KEPT } from '@hoodcloud/domain/signing/turns';
import type { Evaluation } from './chain-evaluator.ts';
import { MAX_CAUSE_LENGTH } from './component-evaluator.ts';

const KNOWN_MARKS: readonly string[] = Object.values(MARKS);
const MAX_IDENTITY_LENGTH = 100;

/**
 * Judges a node's signing from one heartbeat; null if nothing says anything about it. A profile's expression replaces
 * what the agent reads by itself.
 */
export function signingOf(
  components: readonly ComponentReport[],
  { signs, sync_status, application_health }: Evaluation,
  { isStuck, previous, ...lag }: Omit<SignerNode, 'isRunning'> & { readonly previous: Signing | null },
): Signing | null {
  // To call such a validator stopped would invite a failover beside it.
  const unreadable = components.find(({ metricsError }) => metricsError.startsWith(UNREADABLE))?.metricsError;
  const isRunning = application_health !== 'critical' || unreadable !== undefined;
  if (signs !== undefined) {
    const facts = factsOfExpression(signs, sync_status !== 'syncing', previous);
    return judgeSigning(facts, { isRunning, isStuck }, previous);
  }
  const [signer] = components.filter(({ signing }) => signing).sort((a, b) => rankOf(b) - rankOf(a));
  if (signer?.signing)
    return judgeSigning(factsOf(signer.signing), { isRunning: signer.active, isStuck, ...lag }, previous);
  if (!previous?.signedAs) return null;
  const error = maskUrls(unreadable ?? 'its agent no longer reports it').slice(0, MAX_CAUSE_LENGTH);
  const silent = { ...previous, keys: null, currentTurn: null, error };
  return judgeSigning(silent, { isRunning, isStuck }, previous);
}

/** A beacon node may serve an empty key list beside the validator client that has the keys, even while that is down. */
function rankOf({ signing }: ComponentReport): number {
  if (signing?.keys?.count) return 3;
  return /[^-?]/.test(signing?.turns ?? '') ? 2 : Number(signing?.keys !== undefined);
}

/** Values that this release does not know count as unread. */
function factsOf({
  unit,
  keys,
  standing,
  syncCommitteeSeconds,
  ignoredKey,
  turns,
  lastTurn,
  currentTurn,
  missableBlocks,
  error,
}: SigningReport): SigningFacts {
  const whole = (value: bigint): number => Math.min(Number(value), Number.MAX_SAFE_INTEGER);
  return {
    unit: TURN_UNITS.find((known) => known === unit) ?? 'check',
    keys: keys ? { identity: keys.identity.slice(0, MAX_IDENTITY_LENGTH), count: keys.count } : null,
    standing: STANDINGS.find((known) => known === standing) ?? null,
    ...(syncCommitteeSeconds > 0 && { syncCommitteeSeconds }),
    ...(ignoredKey !== '' && { ignoredKey: ignoredKey.slice(0, MAX_IDENTITY_LENGTH) }),
    turns: turns.slice(-TURNS_KEPT).replace(/[^S]/g, (mark) => (KNOWN_MARKS.includes(mark) ? mark : MARKS.unread)),
    lastTurn: whole(lastTurn),
    currentTurn: currentTurn === undefined ? null : whole(currentTurn),
    missableBlocks: missableBlocks === undefined ? null : whole(missableBlocks),
    error: maskUrls(error.slice(0, 10 * MAX_CAUSE_LENGTH)).slice(0, MAX_CAUSE_LENGTH) || null,
  };
}
