import { missedShare } from '../signing/miss-rate.ts';
import type { Signing } from '../signing/signing.ts';
import { isRemoved, isValidator } from '../signing/signing-status.ts';
import { MARKS, MISS_LIMIT, missedInARow, missesMost, turnsFrom } from '../signing/turns.ts';
import { medianOf } from './agreement.ts';
import type { Baseline, HealthInput, HealthReading, SigningBaseline } from './health-input.ts';
import { growthTimes, keptPace, STALL_TOLERANCE_MS } from './pace.ts';

/** This many of the last readings vote, so that one outlier does not set the baseline. */
const VOTES = 3;
/** How long a node may need to find peers that were away for long, because it dials them with a back-off. */
export const REDIAL_MS = 120_000;
/** This many missed blocks are a stall. */
export const MISSED_BLOCKS = 3;

/**
 * The baseline from a component's last readings before it was stopped, in any order.
 * @param maxBlockIntervalMs the chain's longest normal pause, if its profile has one
 */
export function baselineOf(readings: readonly HealthReading[], maxBlockIntervalMs: number | null): Baseline {
  const sorted = readings.toSorted((a, b) => a.receivedAt - b.receivedAt);
  const vote = (holds: (reading: HealthReading) => boolean | null) => majority(sorted.map(holds));
  const synced = vote(({ syncStatus, lagging }) =>
    syncStatus === 'unknown' ? null : syncStatus === 'synced' && !lagging,
  );
  return {
    healthy: vote(({ applicationHealth }) => (applicationHealth === 'unknown' ? null : applicationHealth === 'ok')),
    synced,
    ...(synced === false && { keptPace: keptPace(sorted) }),
    ready: vote(({ ready }) => ready),
    runtimeHealthy: vote(({ runtimeHealth = null }) =>
      runtimeHealth === null || runtimeHealth === 'starting' ? null : runtimeHealth === 'healthy',
    ),
    ...growthOf(sorted, maxBlockIntervalMs),
    othersDown: sorted.at(-1)?.othersDown ?? [],
    othersWell: [...new Set(sorted.flatMap(({ othersWell = [] }) => othersWell))].filter((name) =>
      vote(({ othersWell = [] }) => othersWell.includes(name)),
    ),
    height: medianOf(sorted.flatMap(({ height }) => height ?? []).slice(-VOTES)),
    network: sorted.findLast(({ network }) => network)?.network ?? null,
    signing: signingBaseline(sorted.flatMap(({ signing }) => signing ?? [])),
  };
}

/** Whether a node followed its chain before its upgrade, at the head or behind it, so that losing ground is news. */
export function hadKeptPace(baseline: Baseline | undefined): boolean {
  return baseline?.synced === true || baseline?.keptPace === true;
}

/** A validator in the active set must sign afterwards, unless it had long stopped. A short outage is no excuse. */
export function signingBaseline(reports: readonly Signing[]): SigningBaseline | null {
  const last = reports.at(-1);
  if (last === undefined) return null;
  const { unit, lastTurn, turns, standing, signedAs } = last;
  const isDue = standing === 'active' || (standing === 'slashed' && !isRemoved(last) && !turns.endsWith(MARKS.notDue));
  // What a key had missed before a standby took it over does not excuse that node.
  const idleUntil = reports.findLastIndex((one) => one.standing === 'inactive');
  const takeover = idleUntil < 0 ? undefined : reports.slice(idleUntil + 1).find((one) => one.turns !== '');
  const ownTurns = takeover ? turnsFrom(last, takeover.lastTurn + 1) : turns;
  const mustSign = isDue && missedInARow(ownTurns) < 4 * MISS_LIMIT[unit];
  const keys = reports.findLast((one) => one.keys !== null)?.keys ?? (signedAs?.identity ? signedAs : null);
  return {
    unit,
    lastTurn,
    keys,
    signedAs,
    standing,
    isValidator: isValidator(last),
    mustSign,
    wasSteady: mustSign && !missesMost(turns),
    missedShare: missedShare(turns),
  };
}

/**
 * A standby may have taken over since its baseline, or may only since have caught up and learnt that its key is a
 * validator's. It must then go on signing with that key.
 * @param latest the last report with keys before the attempt stopped the node
 */
export function withTakeover(baseline: Baseline, latest: Signing | null): Baseline {
  const before = baseline.signing?.standing;
  if ((before !== 'inactive' && before !== null) || latest?.standing !== 'active') return baseline;
  return { ...baseline, signing: signingBaseline([latest.signedAs ? latest : { ...latest, turns: '' }]) };
}

/** For a node that is first seen as a validator on its new release. What its key has missed until then does not excuse it. */
export function withLateSigner(baseline: Baseline, first: Signing): Baseline {
  const signing = signingBaseline([{ ...first, turns: '' }]);
  return { ...baseline, signing: signing && { ...signing, isLate: true } };
}

/** A node that was stopped before it had caught up could not know that it is a validator. It must sign once it does. */
export function withKnownStanding<Input extends HealthInput>(input: Input): Input {
  const { baseline, readings } = input;
  if (baseline?.signing?.standing !== null) return input;
  const { keys } = baseline.signing;
  const first = readings
    .toSorted((a, b) => a.receivedAt - b.receivedAt)
    .find(({ signing }) => signing?.standing === 'active' && (!keys || signing.keys?.identity === keys.identity));
  return first?.signing ? { ...input, baseline: withLateSigner(baseline, first.signing) } : input;
}

/** A tie counts as true, because the stricter baseline is the safe one. */
function majority(values: readonly (boolean | null)[]): boolean | null {
  const known = values.filter((value) => value !== null).slice(-VOTES);
  return known.length === 0 ? null : known.filter(Boolean).length * 2 >= known.length;
}

/** A height counts as growing until it was seen to stay the same for longer than a normal pause. */
function growthOf(
  readings: readonly HealthReading[],
  maxBlockIntervalMs: number | null,
): Pick<Baseline, 'heightGrowing' | 'blockIntervalMs'> {
  const known = readings.filter(({ height }) => height !== null);
  const [first] = known;
  const last = known.at(-1);
  if (!first || !last) return { heightGrowing: false, blockIntervalMs: null };
  const grown = growthTimes(known);
  const blockIntervalMs = grown.length === 0 ? null : Math.round((last.receivedAt - first.receivedAt) / grown.length);
  const tolerance = Math.max(STALL_TOLERANCE_MS, maxBlockIntervalMs ?? 0);
  const usual = grown.length < 2 ? 0 : ((grown.at(-1) ?? 0) - (grown[0] ?? 0)) / (grown.length - 1);
  const stillMs = last.receivedAt - (grown.at(-1) ?? first.receivedAt);
  const heightGrowing = stillMs <= Math.max(tolerance, MISSED_BLOCKS * usual);
  return { heightGrowing, blockIntervalMs: heightGrowing ? blockIntervalMs : null };
}
