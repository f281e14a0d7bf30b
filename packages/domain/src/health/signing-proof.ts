import { type Reason, reason } from '../reasons/reasons.ts';
import { countMissed, missedText } from '../signing/missed-turns.ts';
import { isRemoved } from '../signing/signing-status.ts';
import {
  isSigned,
  MARKS,
  MISS_LIMIT,
  missedInARow,
  missesMost,
  readTurns,
  turnCount,
  turnsFrom,
} from '../signing/turns.ts';
import type { HealthInput, HealthReading } from './health-input.ts';

/** Whether a validator that signed before its upgrade has signed since. */
export type SigningProof =
  | { readonly kind: 'not_needed' }
  | { readonly kind: 'signed'; readonly note: string }
  | { readonly kind: 'pending'; readonly reason: Reason }
  /** `isUrgent`: the chain has recorded the misses, and each further one brings the validator closer to jail. */
  | { readonly kind: 'missed'; readonly reason: Reason; readonly isUrgent: boolean };

/** Misses must last this long however fast the blocks are, so that a remote signer can reconnect. */
const MISSING_MS = 15_000;

/**
 * The old process may have signed any turn up to the one in progress when the new one had caught up, so only later
 * turns count.
 * @param answered the readings of the current process, oldest first
 */
export function signingProof(answered: readonly HealthReading[], { baseline }: HealthInput): SigningProof {
  const before = baseline?.signing;
  const last = answered.at(-1);
  const now = last?.signing;
  if (!before?.mustSign || (now && isRemoved(now))) return { kind: 'not_needed' };
  if (!last || !now) return pending('its agent does not report signing');
  const unnamed = before.keys !== null && now.keys === null ? pending(now.error ?? 'it has not named its keys') : null;
  if (now.currentTurn === null) return pending(now.cause ?? 'it is catching up');
  // It has the same keys, or a criterion would have failed. So it has lost stake, which is no fault of the release.
  if (now.status === 'inactive') return unnamed ?? { kind: 'not_needed' };

  const reports = answered.flatMap(({ signing }) => signing ?? []);
  const caughtUpAt = reports.find(({ currentTurn }) => currentTurn !== null)?.currentTurn ?? now.currentTurn;
  const turns = readTurns(turnsFrom(now, caughtUpAt + 1));
  // It may turn out to be behind only after its first answers. What it missed until then is not the release's fault.
  const atHead = answered.slice(answered.findLastIndex(cannotSignYet) + 1);
  const dueAfter = atHead.find(({ signing }) => signing?.currentTurn != null)?.signing?.currentTurn ?? now.currentTurn;
  const ownTurns = ({ signing }: HealthReading): string => (signing ? readTurns(turnsFrom(signing, dueAfter + 1)) : '');
  const { unit } = now;
  const missed = missedInARow(ownTurns(last));
  const missingSince = answered[answered.findLastIndex((one) => missedInARow(ownTurns(one)) < MISS_LIMIT[unit]) + 1];
  // Twice the usual limit, because doppelganger protection skips up to three epochs after a start.
  if (missed >= 2 * MISS_LIMIT[unit] && missingSince && last.receivedAt - missingSince.receivedAt >= MISSING_MS) {
    const cause = `it missed the last ${turnCount(missed, unit)}`;
    return { kind: 'missed', reason: reason('stopped_signing', { cause }), isUrgent: unit !== 'check' };
  }
  if (before.wasSteady && missesMost(ownTurns(last))) {
    return { kind: 'missed', reason: reason('stopped_signing', { cause: `it misses most ${unit}s` }), isUrgent: false };
  }
  if (unnamed) return unnamed;
  // One signature among misses proves little, but a second epoch would cost each node minutes.
  const needed = unit === 'epoch' || !before.wasSteady ? 1 : 2;
  if ([...turns.slice(-needed)].filter(isSigned).length < needed || now.status === 'unknown') {
    return pending(now.cause ?? `the chain is at ${unit} ${now.currentTurn}`);
  }
  const cost = countMissed(before, reports, now.lastTurn);
  const isTelling = unit !== 'check' && !before.isLate && (cost.count > 0 || !cost.atLeast);
  return { kind: 'signed', note: isTelling ? `It signs again, and missed ${missedText(cost)}.` : 'It signs again.' };
}

/** Whether a few more blocks will decide the proof. Epochs take too long for other evidence to wait for them. */
export function awaitsNextBlocks(answered: readonly HealthReading[], input: HealthInput): boolean {
  const now = answered.at(-1)?.signing;
  const isRead = now?.unit === 'block' && now.error === null && !now.turns.endsWith(MARKS.unread);
  return isRead && now.currentTurn !== null && signingProof(answered, input).kind === 'pending';
}

/** Agents before 0.4.0 report turns while a beacon node's head is optimistic, which only its sync status shows. */
function cannotSignYet({ signing, syncStatus }: HealthReading): boolean {
  if (signing?.unit === 'epoch' && syncStatus === 'syncing') return true;
  return signing?.currentTurn === null && signing.error === null;
}

/** Whether the node says that it is syncing, or its agent sees it closing in on the chain. */
export function isCatchingUp(reading: HealthReading): boolean {
  return reading.syncStatus === 'syncing' || cannotSignYet(reading);
}

function pending(cause: string): SigningProof {
  return { kind: 'pending', reason: reason('waiting_for_signature', { cause }) };
}
