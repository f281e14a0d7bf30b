import { messageOf, type Reason, reason } from '../reasons/reasons.ts';
import {
  CRITERIA,
  failingCriteria,
  type HealthCriterionName,
  hasMainProcess,
  runsExpectedVersion,
} from './health-criteria.ts';
import type { HealthInput, HealthReading } from './health-input.ts';

/** The last readings, enough in number and time span to fail a criterion; empty when there are too few. */
function decidingReadings(readings: readonly HealthReading[], { policy }: HealthInput): readonly HealthReading[] {
  const latest = readings.at(-1);
  if (latest === undefined || readings.length < policy.consecutive) return [];
  const enough = readings.findLastIndex(({ receivedAt }) => latest.receivedAt - receivedAt >= policy.failingMs);
  return enough < 0 ? [] : readings.slice(Math.min(enough, readings.length - policy.consecutive));
}

/** The readings since the agent last connected or ended a long silence. Anything may have happened before that. */
export function sinceContact(readings: readonly HealthReading[], { policy }: HealthInput): readonly HealthReading[] {
  const lastBefore = readings.findLastIndex((one, index) => {
    const next = readings[index + 1] ?? one;
    return next.sessionId !== one.sessionId || next.receivedAt - one.receivedAt > 2 * policy.maxReadingAgeMs;
  });
  return readings.slice(lastBefore + 1);
}

/** An outage of the control plane postpones it: no heartbeat could arrive meanwhile. */
export function graceEnd(since: number, { policy, silenceCountsFrom = 0 }: HealthInput): number {
  return Math.max(since + policy.graceMs, silenceCountsFrom);
}

/** Criteria that failed in each of the last readings. */
export function persistentFailures(readings: readonly HealthReading[], input: HealthInput): Reason[] {
  const last = decidingReadings(sinceContact(readings, input), input);
  const [first, ...others] = last.map((reading) => failingCriteria(reading, input));
  const inAll = (first ?? []).filter((name) => others.every((names) => names.includes(name)));
  const latest = last.at(-1);
  if (latest === undefined || latest.sessionId !== input.sessionId) return [];
  const criteria = inAll.map((name) => CRITERIA[name]).filter(({ decisiveMs }) => decisiveMs === undefined);
  return criteria.map(({ reasonOf }) => reasonOf(latest, input));
}

/** Criteria that have failed in the same way for so long that waiting cannot help. */
export function decisiveFailures(readings: readonly HealthReading[], input: HealthInput): Reason[] {
  const latest = readings.at(-1);
  if (latest === undefined) return [];
  return Object.values(CRITERIA).flatMap(({ fails, reasonOf, decisiveMs }) => {
    if (decisiveMs === undefined || !fails(latest, input)) return [];
    const why = reasonOf(latest, input);
    const differs = (one: HealthReading): boolean =>
      !fails(one, input) || messageOf(reasonOf(one, input)) !== messageOf(why);
    const first = readings[readings.findLastIndex(differs) + 1] ?? latest;
    return latest.receivedAt - first.receivedAt >= decisiveMs ? [why] : [];
  });
}

/** Criteria that any of the last readings failed, each with the newest reading that did. */
function recentFailures(readings: readonly HealthReading[], input: HealthInput): Reason[] {
  const found = new Map<HealthCriterionName, Reason>();
  for (const reading of readings.slice(-input.policy.consecutive)) {
    for (const name of failingCriteria(reading, input)) found.set(name, CRITERIA[name].reasonOf(reading, input));
  }
  return [...found.values()];
}

/** Why the readings are stale; empty when the last one is recent and from the agent's current session. */
export function silence(readings: readonly HealthReading[], input: HealthInput): Reason[] {
  const found = lateHeartbeat(readings.at(-1), input);
  return found.length > 0 && input.unreadable ? [reason('probe_failed', { cause: input.unreadable })] : found;
}

function lateHeartbeat(last: HealthReading | undefined, { now, policy, sessionId }: HealthInput): Reason[] {
  if (last === undefined || last.sessionId !== sessionId) return [reason('no_fresh_heartbeat')];
  const age = now - last.receivedAt;
  return age > policy.maxReadingAgeMs ? [reason('heartbeats_stopped', { seconds: Math.floor(age / 1000) })] : [];
}

function isDown({ nodeState }: HealthInput): boolean {
  return nodeState === 'down' || nodeState === 'failed';
}

/** What is failing or still uncertain in the latest readings. */
export function doubts(readings: readonly HealthReading[], input: HealthInput): Reason[] {
  const { policy, nodeState } = input;
  const down = isDown(input) ? [reason('node_down', { state: nodeState })] : [];
  const found = [...down, ...silence(readings, input), ...recentFailures(readings, input)];
  if (found.length > 0) return found;
  const life = currentProcess(readings, input);
  const stableMs = (life.at(-1)?.receivedAt ?? 0) - (life[0]?.receivedAt ?? 0);
  if (stableMs >= policy.minStableMs) return [];
  const wanted = Math.ceil(policy.minStableMs / 1000);
  return [reason('not_stable_yet', { seconds: Math.floor(stableMs / 1000), wanted })];
}

/**
 * When the node was last good in consecutive readings; 0 if it never was. The grace time counts from there, so that one
 * failed probe does not fail a node whose check has been open for long.
 */
export function lastGoodAt(readings: readonly HealthReading[], input: HealthInput): number {
  if (isDown(input)) return 0;
  let run = 0;
  let at = 0;
  for (const reading of readings) {
    run = failingCriteria(reading, input).length === 0 ? run + 1 : 0;
    if (run >= input.policy.consecutive) at = reading.receivedAt;
  }
  return at;
}

/** Restarts since the command ended, as far as readings show them; a counter that was reset starts again. */
export function newRestarts(readings: readonly HealthReading[], restartsAtStart: number | null = null): number {
  let sum = 0;
  let before = restartsAtStart;
  for (const { restarts } of readings) {
    if (restarts === null) continue;
    if (before !== null) sum += restarts >= before ? restarts - before : restarts;
    before = restarts;
  }
  return sum;
}

function isSameProcess(a: HealthReading, b: HealthReading): boolean {
  return a.mainPid === b.mainPid && a.mainPidStartedAt === b.mainPidStartedAt && a.restarts === b.restarts;
}

function runsRelease(reading: HealthReading, { expectedSha256 }: HealthInput): boolean {
  return hasMainProcess(reading) && runsExpectedVersion(reading, expectedSha256);
}

/** Unplanned restarts: those that the runtime counted, or new processes that it did not count, whichever are more. */
export function restartsSinceStart(readings: readonly HealthReading[], input: HealthInput): number {
  const alive = readings.filter((reading) => runsRelease(reading, input));
  const replaced = alive.filter((reading, index) => !isSameProcess(reading, alive[index - 1] ?? reading)).length;
  return Math.max(newRestarts(readings, input.restartsAtStart ?? null), replaced);
}

/** The trailing readings that all show the same process of the new release. */
export function currentProcess(readings: readonly HealthReading[], input: HealthInput): readonly HealthReading[] {
  const last = readings.at(-1);
  if (last === undefined) return [];
  const other = readings.findLastIndex((reading) => !runsRelease(reading, input) || !isSameProcess(reading, last));
  return readings.slice(other + 1);
}

/** What fails a node immediately: a crash loop, or no main process for too long. */
export function crashOf(readings: readonly HealthReading[], input: HealthInput): Reason | null {
  const restarts = restartsSinceStart(readings, input);
  if (restarts > input.policy.maxRestarts) return reason('crash_loop', { restarts });
  const gone = readings.slice(readings.findLastIndex(hasAnyProcess) + 1);
  const goneMs = (gone.at(-1)?.receivedAt ?? 0) - (gone[0]?.receivedAt ?? 0);
  if (gone.length === 0 || goneMs < input.policy.noMainProcessMs) return null;
  return reason('no_main_process', { seconds: Math.floor(goneMs / 1000) });
}

function hasAnyProcess({ mainPid, activating, crashed }: HealthReading): boolean {
  return activating === true || (mainPid !== null && mainPid !== 0 && crashed !== true);
}
