import { type Reason, reason } from '../reasons/reasons.ts';
import { compareMisses, missedOf, missedShare, missesOften, RECENT_TURNS } from '../signing/miss-rate.ts';
import type { Signing } from '../signing/signing.ts';
import { hasLostKeys } from '../signing/signing-status.ts';
import { MISS_LIMIT, missedInARow, type Turns, turnsFrom } from '../signing/turns.ts';
import { medianOf } from './agreement.ts';
import { hadKeptPace, REDIAL_MS } from './baseline.ts';
import type { Bystander, HealthInput, HealthReading } from './health-input.ts';
import { PACE_MS } from './height-progress.ts';
import { isLagging, MAX_LAG_MS } from './lag.ts';
import { appliesOlderBlocks, heightOf, isKeepingPace, lookBack, NOTABLE_LAG, STALL_TOLERANCE_MS } from './pace.ts';
import { isCatchingUp } from './signing-proof.ts';

// These rules compare a node that works with the time before its upgrade, and with nodes that were not upgraded. Each
// takes the readings of the current process from its first answer on, oldest first.

export interface Suspicion {
  readonly reason: Reason;
  /** False while more time may show that it is nothing. */
  readonly isCertain: boolean;
  /** Nothing shows that the release is the cause, so nothing is undone for it. */
  readonly lacksWitness?: boolean;
}

/** Whether a validator misses a greater share of its turns. What it missed before it was at the head does not count. */
export function missesMore(answered: readonly HealthReading[], input: HealthInput): Suspicion | null {
  const before = input.baseline?.signing;
  const now = answered.at(-1)?.signing;
  const atHead = answered.find((one) => one.signing?.status === 'signing' && !isCatchingUp(one))?.signing;
  if (!before?.mustSign || before.missedShare === undefined || !now?.turns || atHead?.currentTurn == null) return null;
  const sinceHead = turnsFrom(now, atHead.currentTurn + 1);
  const marks = sinceHead.replace(/^M+/, '');
  const riseOf = ({ turns }: Turns): number =>
    missedShare(turns.slice(-marks.length)) - missedShare(turns.slice(0, -marks.length));
  const rise = medianOf((input.bystanders ?? []).map(({ signing }) => riseOf(signing))) ?? 0;
  const usualShare = Math.min(1, before.missedShare + Math.max(0, rise));
  const isCertain = compareMisses(marks, usualShare) === 'worse';
  // An outage that follows a signature may be the restart's or the release's. It proves nothing, but is a reason to wait.
  const seen = isCertain || missedInARow(atHead.turns) > 0 ? marks : sinceHead;
  const isUnclear = [marks, seen].some((turns) => compareMisses(turns, usualShare) !== 'no_worse');
  // Epochs are too long to wait for more of them.
  if (!isCertain && !(isUnclear && now.unit === 'block')) return null;
  return { reason: reason('misses_more', { missed: missedOf(seen), unit: now.unit }), isCertain };
}

/** Several heartbeats, so that a late one does not look like a slow node. */
const SLOW_MS = 20_000;

/** Whether a node that had kept pace is behind the others. That is certain once the gap is wide and still widens. */
export function fallsBehind(
  answered: readonly HealthReading[],
  input: HealthInput,
): (Suspicion & { readonly isFar: boolean }) | null {
  const { peers, baseline, chain, now } = input;
  const last = answered.at(-1);
  const intervalMs = chain.blockIntervalMs ?? baseline?.blockIntervalMs;
  const isSyncing = last?.syncStatus === 'syncing';
  const isFollowing = isSyncing || last?.syncStatus === 'synced' || last?.lagging;
  if (!peers || !intervalMs || !hadKeptPace(baseline) || !isFollowing) return null;
  const lagAgo = (ms: number): number | null => {
    const then = answered.findLast(({ receivedAt }) => receivedAt <= now - ms);
    const [height, best] = [then?.nodeHeight ?? then?.height, ms === 0 ? peers.bestHeight : peers.earlierHeights?.[ms]];
    // The chain has gone on since that heartbeat.
    return then && height && best ? Math.round(best - height - (now - ms - then.receivedAt) / intervalMs) : null;
  };
  const lag = lagAgo(0) ?? 0;
  // No upgrade explains more, so the other node is wrong or on another network.
  const isPlausible = lag * intervalMs < now - stoppedAt(input) + 10 * PACE_MS;
  if (lag <= NOTABLE_LAG.blocks || lag * intervalMs < NOTABLE_LAG.ms || !isPlausible) return null;
  const lostMs = (ms: number): number => (lag - (lagAgo(ms) ?? lag)) * intervalMs;
  const isFar = isLagging(lag, intervalMs);
  const keepsPace = lagAgo(STALL_TOLERANCE_MS) !== null && isKeepingPace(lostMs(STALL_TOLERANCE_MS));
  if (keepsPace && (isSyncing || !isFar || !baseline?.synced)) return null;
  const isWidening = lostMs(PACE_MS) >= MAX_LAG_MS / 2 && lostMs(STALL_TOLERANCE_MS) >= MAX_LAG_MS / 4;
  return {
    reason: reason('falls_behind', { lag }),
    isFar,
    isCertain: isFar && isWidening && isSteady(answered, input),
    // What had put it behind before its upgrade may be back.
    lacksWitness: !baseline?.synced,
  };
}

/**
 * Whether a node that was behind applied blocks more slowly than its chain usually makes them, and too few have been made
 * since to show that this is over. Even a slow release catches up with a chain that halts.
 */
export function lostGround(
  answered: readonly HealthReading[],
  { baseline, chain, peers }: HealthInput,
): Suspicion | null {
  const intervalMs = chain.blockIntervalMs ?? baseline?.blockIntervalMs;
  if (!intervalMs || !hadKeptPace(baseline)) return null;
  const isNotable = (blocks: number): boolean => blocks > NOTABLE_LAG.blocks && blocks * intervalMs >= NOTABLE_LAG.ms;
  const isSlow = (one: HealthReading): boolean => {
    const [first, middle] = lookBack(one, SLOW_MS, answered);
    const isApplying = heightOf(first) < heightOf(middle) && heightOf(middle) < heightOf(one);
    const usual = (one.receivedAt - (first ?? one).receivedAt) / intervalMs;
    return isApplying && isNotable(usual - (heightOf(one) - heightOf(first)));
  };
  const since = Math.max(peers?.bestHeight ?? 0, heightOf(answered.at(-1))) - STALL_TOLERANCE_MS / intervalMs;
  const wasSlow = answered.some(
    (one) => one.lag && isNotable(one.lag) && heightOf(one) + one.lag > since && isSlow(one),
  );
  return wasSlow ? { reason: reason('lost_ground'), isCertain: false } : null;
}

/** Whether a node that had kept pace applies old blocks and has not shown that it still does. */
export function fallsBehindByAge(answered: readonly HealthReading[], input: HealthInput): Suspicion | null {
  const last = answered.at(-1);
  const intervalMs = input.chain.blockIntervalMs ?? input.baseline?.blockIntervalMs;
  if (!last?.headDelayMs || !intervalMs || !hadKeptPace(input.baseline)) return null;
  const [first, middle = answered[0]] = lookBack(last, STALL_TOLERANCE_MS, answered);
  const keepsPace = isKeepingPace(last.headDelayMs - (first?.headDelayMs ?? 0));
  if (keepsPace || !(heightOf(middle) < heightOf(last))) return null;
  const lag = Math.round(last.headDelayMs / intervalMs);
  // On a chain that limps, the age rises and falls with each block, so it does not rise twice in a row.
  const isWidening = first !== undefined && [first, last].every((one) => appliesOlderBlocks(one, answered));
  const isCertain = isWidening && isLagging(lag, intervalMs);
  return { reason: isCertain ? reason('falls_behind', { lag }) : reason('lost_ground'), isCertain, lacksWitness: true };
}

/** A node that stood still while it looked for peers has lost ground too, but not because it is slow. */
function isSteady(answered: readonly HealthReading[], { now }: HealthInput): boolean {
  const earlier = answered.filter(({ receivedAt }) => receivedAt >= now - PACE_MS && receivedAt <= now - PACE_MS / 2);
  const hadTrouble = answered.some((one) => one.receivedAt >= now - PACE_MS && one.applicationHealth === 'degraded');
  return !hadTrouble && (earlier.at(-1)?.height ?? 0) > (earlier[0]?.height ?? 0);
}

function stoppedAt({ commandEndedAt, downtimeMs }: HealthInput): number {
  return commandEndedAt - (downtimeMs ?? 0);
}

/** How long a validator may need to find a peer that was away briefly. After `BRIEF_MS` it dials with a back-off. */
const RECONNECT_MS = 40_000;
const BRIEF_MS = 90_000;
/** More than one heartbeat without a block. */
const STILL_MS = 8_000;

/**
 * Whether an unchanged validator, which signed until the node was stopped, has stopped since, or may no longer reach it.
 * @returns `hasNoBlocks` if it is cut off from a chain that the node follows, and `lacksWitness` if it lost its sentries
 */
export function silencesValidator(
  answered: readonly HealthReading[],
  input: HealthInput,
): (Suspicion & { readonly hasNoBlocks: boolean }) | null {
  const last = answered.at(-1);
  const isBehind = ({ height, signing }: Bystander): boolean =>
    signing.unit === 'block' && (height ?? Infinity) + 2 < (last?.nodeHeight ?? last?.height ?? 0);
  const hasNoBlocks = (one: Bystander): boolean => one.stillMs >= STILL_MS && isBehind(one);
  const hasStopped = ({ signing }: Bystander): boolean =>
    signing.status === 'not_signing' && !missesAsBefore(signing, input);
  const isReturning = (one: Bystander): boolean => one.signing.status === 'unknown' && isBehind(one);
  // A validator that has caught up first shows the blocks that it missed while it was away.
  const dueSince = ({ signedAt, awayAt }: Bystander): number =>
    Math.max(signedAt, Math.min(awayAt ?? 0, signedAt + input.policy.catchUpMs));
  const silenced = (input.bystanders ?? [])
    .filter(({ signedAt, signing }) => signedAt >= stoppedAt(input) - STALL_TOLERANCE_MS && !hasLostKeys(signing))
    .filter((one) => hasStopped(one) || hasNoBlocks(one) || isReturning(one))
    .sort((a, b) => dueSince(a) - dueSince(b));
  const victim = silenced.find(hasNoBlocks) ?? silenced[0];
  if (!last || !victim || isCatchingUp(last)) {
    const { validatorDoubt, silenceCountsFrom = 0, now } = input;
    // A node accepts peers while it still catches up.
    const isCertain = hasHadTime(Math.max(answered[0]?.receivedAt ?? now, silenceCountsFrom), input);
    return validatorDoubt ? { reason: validatorDoubt, hasNoBlocks: false, isCertain } : null;
  }
  const servesSince = (answered.findLast(isCatchingUp) ?? answered[0] ?? last).receivedAt;
  const silentSince = Math.max(
    hasNoBlocks(victim) ? input.now - victim.stillMs : dueSince(victim),
    input.silenceCountsFrom ?? 0,
  );
  return {
    reason: reason('validator_cut_off', {
      validator: victim.name,
      cause: victim.signing.cause ?? 'it gets no new blocks',
    }),
    hasNoBlocks: hasNoBlocks(victim),
    isCertain: input.now - silentSince >= RECONNECT_MS && hasHadTime(servesSince, input),
    lacksWitness: (input.sentriesAwayAt ?? -Infinity) >= Math.min(victim.signedAt, input.now - victim.stillMs),
  };
}

/** A validator that was unwell before the node was stopped counts as not signing now and then, whatever that node does. */
function missesAsBefore({ unit, turns }: Signing, input: HealthInput): boolean {
  const intervalMs = input.chain.blockIntervalMs ?? input.baseline?.blockIntervalMs;
  if (unit !== 'block' || !intervalMs || missedInARow(turns) >= 2 * MISS_LIMIT.block) return false;
  const blocks = Math.ceil((input.now - stoppedAt(input)) / intervalMs);
  const before = turns.slice(0, -blocks).slice(-RECENT_TURNS);
  return missesOften(before) && compareMisses(turns.slice(-blocks), missedShare(before)) !== 'worse';
}

/** Whether a validator has had time to find a node that has served it since then. */
function hasHadTime(since: number, input: HealthInput): boolean {
  return input.now - since >= (since - stoppedAt(input) > BRIEF_MS || input.reconnectedAt ? REDIAL_MS : RECONNECT_MS);
}
