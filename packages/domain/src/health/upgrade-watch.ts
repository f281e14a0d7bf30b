import { type Reason, reason } from '../reasons/reasons.ts';
import { hasLostKeys, isSigningFault } from '../signing/signing-status.ts';
import { hadKeptPace, withKnownStanding, withTakeover } from './baseline.ts';
import { newRestarts } from './failed-criteria.ts';
import { CRITERIA, type HealthCriterionName, hasMainProcess } from './health-criteria.ts';
import type { HealthInput, HealthReading } from './health-input.ts';
import { appliesOlderBlocks } from './pace.ts';
import { missesMore, silencesValidator } from './worse-than-others.ts';

/** How long a node is watched after its health check, unless its profile says otherwise. */
export const DEFAULT_WATCH_SECONDS = 3_600;

/** The kinds of trouble that may come from the chain or the network instead of the release. */
export const TROUBLES = ['signing', 'lag', 'health'] as const;
export type Trouble = (typeof TROUBLES)[number];

/** How long trouble must last before it is blamed on the upgrade. */
const LASTS_MS: Readonly<Record<Trouble, number>> = { signing: 20_000, lag: 60_000, health: 60_000 };

/** Versions and keys are left out, because operators change them on purpose. */
const WATCHED: readonly HealthCriterionName[] = ['regressed', 'probe', 'application_known', 'others_well'];

export interface WatchInput extends HealthInput {
  /** When the health check passed. The readings may begin before that. */
  readonly passedAt: number;
  /** When its trouble last had another cause, such as a halt of its chain. */
  readonly excusedAt?: number;
  /** The node's components that have crashed since. */
  readonly crashed: readonly string[];
  /** Its rollout has further nodes to change and has started none since, so it answers for the chain's validators. */
  readonly isLatest?: boolean;
  /** What most nodes that the rollout has not changed show too. */
  readonly shared: readonly Trouble[];
}

export type WatchVerdict =
  | { readonly kind: 'well' }
  /** Its trouble began when a person stopped or restarted it, so it no longer says anything about its release. */
  | { readonly kind: 'changed_by_hand' }
  /** `doubtful` trouble has not lasted long enough to tell, and the next node waits meanwhile. */
  | { readonly kind: 'doubtful' | 'regressed'; readonly reason: Reason };

/** Whether a node that passed its health check is still as good as before its upgrade. One crash is enough. */
export function watchUpgrade(input: WatchInput): WatchVerdict {
  const readings = input.readings.toSorted((a, b) => a.receivedAt - b.receivedAt);
  const sorted = withKnownStanding({ ...input, readings });
  const verdict = bySymptoms(readings, sorted);
  if (verdict.kind !== 'regressed') return verdict;
  const hasMoved = verdict.reason.code === 'stopped_signing' && wasGivenOtherKey(readings.at(-1));
  return hasMoved || beganByHand(readings, sorted) ? { kind: 'changed_by_hand' } : verdict;
}

/** It passed its check with its key and has not crashed since, so a person has replaced that key, as after a failover. */
function wasGivenOtherKey(reading: HealthReading | undefined): boolean {
  const signing = reading?.signing;
  return Boolean(signing?.keys?.count && signing.ignoredKey === undefined && hasLostKeys(signing));
}

/** Lost signing and lag take some heartbeats to show. */
const SHOWS_WITHIN_MS = 45_000;

/** Whether the node was well until it was stopped or restarted without a crash, and has not been since. */
function beganByHand(readings: readonly HealthReading[], input: WatchInput): boolean {
  const isWell = (one: HealthReading): boolean =>
    hasMainProcess(one) && Object.values(FINDERS).every((find) => find(one, input) === null);
  const isStopping = ({ active, crashed, mainPid }: HealthReading): boolean => !active && !crashed && Boolean(mainPid);
  const touched = readings.findLastIndex((one, index) => {
    const before = readings.slice(0, index).findLast((earlier) => !isStopping(earlier));
    if (!before || one.receivedAt <= input.passedAt || !isWell(before)) return false;
    return one.stopped || (hasMainProcess(one) && one.mainPid !== before.mainPid && newRestarts([before, one]) === 0);
  });
  if (touched < 0) return false;
  const well = readings.slice(touched).filter(isWell);
  if (input.crashed.length > 0) return well.length === 0;
  return (well.at(-1)?.receivedAt ?? 0) - (well[0]?.receivedAt ?? 0) < SHOWS_WITHIN_MS;
}

function bySymptoms(readings: readonly HealthReading[], input: WatchInput): WatchVerdict {
  const { crashed, now, policy, passedAt, excusedAt = 0 } = input;
  if (crashed.length > 0)
    return { kind: 'regressed', reason: reason('crashed_after_check', { binary: crashed.join(', ') }) };
  const last = readings.at(-1);
  // A node that a person has stopped, or whose agent is silent, says nothing about the release.
  if (!last || now - last.receivedAt > policy.maxReadingAgeMs || !hasMainProcess(last)) return { kind: 'well' };
  const troubles = TROUBLES.filter((trouble) => !input.shared.includes(trouble));
  const verdicts = troubles.flatMap((trouble): WatchVerdict[] => {
    const found = readings.map((one) =>
      one.receivedAt > Math.max(passedAt, excusedAt) && hasMainProcess(one) ? FINDERS[trouble](one, input) : null,
    );
    // One good reading does not end the trouble, or a node that keeps falling behind would never be caught.
    const goodUntil = found.findLastIndex((why, index) => why === null && !found[index - 1]);
    const why = found.slice(goodUntil + 1).findLast((one) => one !== null);
    const since = readings[goodUntil + 1]?.receivedAt;
    if (!why || since === undefined) return [];
    const hasLasted = found.at(-1) !== null && last.receivedAt - since >= LASTS_MS[trouble];
    return [{ kind: hasLasted ? 'regressed' : 'doubtful', reason: why }];
  });
  const life = readings.filter(({ mainPid }) => mainPid === last.mainPid);
  // A standby that has taken over since has no share of its own to compare with, so it is held to a usual one.
  const baseline = input.baseline && withTakeover(input.baseline, last.signing ? { ...last.signing, turns: '' } : null);
  const misses = missesMore(life, baseline ? { ...input, baseline } : input);
  if (misses?.isCertain) verdicts.push({ kind: 'regressed', reason: misses.reason });
  const silenced = input.isLatest && policy.kind !== 'fork' ? silencesValidator(life, input) : null;
  const isBlamed = silenced?.isCertain && !silenced.lacksWitness;
  if (silenced) verdicts.push({ kind: isBlamed ? 'regressed' : 'doubtful', reason: silenced.reason });
  return verdicts.find(({ kind }) => kind === 'regressed') ?? verdicts[0] ?? { kind: 'well' };
}

const FINDERS: Readonly<Record<Trouble, (reading: HealthReading, input: WatchInput) => Reason | null>> = {
  signing: ({ signing }, { baseline }) => {
    const before = baseline?.signing;
    const hasLostNewKey = signing?.ignoredKey !== undefined && signing.keys?.identity !== before?.keys?.identity;
    return (before?.wasSteady || hasLostNewKey) &&
      isSigningFault(signing?.status) &&
      signing?.status !== before?.standing
      ? reason('stopped_signing', { cause: signing?.cause ?? `it is ${signing?.status}` })
      : null;
  },
  lag: (reading, { baseline, readings }) => {
    const { syncStatus, lagging, height, receivedAt, mainPid } = reading;
    if (syncStatus === 'stalled')
      return baseline?.heightGrowing ? reason('sync_stalled', { height: height ?? 'unknown' }) : null;
    if (!hadKeptPace(baseline) || (syncStatus !== 'syncing' && !lagging)) return null;
    const earlier = readings.filter((one) => one.receivedAt < receivedAt && one.mainPid === mainPid);
    // A process that has not caught up since its start has a longer timeout, unless it is too slow ever to do so.
    const wasSynced = baseline?.synced && earlier.some((one) => one.syncStatus === 'synced' && !one.lagging);
    return wasSynced || appliesOlderBlocks(reading, earlier) ? reason('fell_behind') : null;
  },
  health: (reading, input) => {
    const failing = WATCHED.find((name) => CRITERIA[name].fails(reading, input));
    return failing ? CRITERIA[failing].reasonOf(reading, input) : null;
  },
};
