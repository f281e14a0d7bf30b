import { type Reason, reason } from '../reasons/reasons.ts';
import { renderDuration } from '../time/duration-text.ts';
import { isoTime } from '../time/iso-time.ts';
import { withKnownStanding } from './baseline.ts';
import { isHalted } from './chain-height.ts';
import { diagnose } from './diagnose.ts';
import {
  crashOf,
  currentProcess,
  decisiveFailures,
  doubts,
  graceEnd,
  lastGoodAt,
  persistentFailures,
  restartsSinceStart,
  silence,
  sinceContact,
} from './failed-criteria.ts';
import { hasMainProcess } from './health-criteria.ts';
import type { HealthInput, HealthReading } from './health-input.ts';
import { type HeightProgress, heightProgress, standstillMs } from './height-progress.ts';
import { growthTimes, STALL_TOLERANCE_MS } from './pace.ts';
import { passReason, withRestarts } from './pass-reason.ts';
import { awaitsNextBlocks, isCatchingUp, signingProof } from './signing-proof.ts';
import { isAnswered, mayBeMigrating, mayBeStarting, startupDeadline } from './startup.ts';
import { besideStoppedNode, readingsOfCheck, sinceStopByHand } from './stops-by-hand.ts';
import { type Evidence, responseTo } from './undo-rule.ts';
import {
  fallsBehind,
  fallsBehindByAge,
  lostGround,
  missesMore,
  type Suspicion,
  silencesValidator,
} from './worse-than-others.ts';

export { DEFAULT_HEALTH_POLICY, type HealthInput, type HealthPolicy, type HealthReading } from './health-input.ts';

export type HealthVerdict =
  /** `catchingUp`: it was synced before and is not yet again, so the next batch waits for it. */
  | { readonly kind: 'healthy'; readonly reason: Reason; readonly catchingUp: boolean }
  | { readonly kind: 'failed'; readonly reasons: readonly Reason[] }
  /** Past its timeout without passing or failing. An operator must decide, and the check continues meanwhile. */
  | { readonly kind: 'stalled'; readonly reasons: readonly Reason[]; readonly evidence?: Evidence }
  | { readonly kind: 'wait'; readonly reasons: readonly Reason[]; readonly until: number };

/** Docker ends `starting` by itself after its retries; this bounds a check whose interval is very long. */
const RUNTIME_CHECK_MS = 300_000;
/** How long a synced validator's signing may stay unknown before a person is asked. */
const SIGNATURE_MS = 300_000;
/** How long a node is observed for a rate that stays unclear. Its watch goes on from there. */
const UNCLEAR_MS = 240_000;
/** How long a node that somebody has stopped is waited for. A failover takes less. */
const STOPPED_MS = 60_000;

/**
 * Whether an upgraded node is as healthy as it was before (spec "WaitForHealthValidation"). It passes only after one
 * process has lasted a whole health wait, counted from its first response. Unknown is never healthy. A failed upgrade
 * is undone, so symptoms fail it only where `responseTo` allows that.
 */
export function evaluateHealth(whole: HealthInput): HealthVerdict {
  const { input, stoppedSince } = sinceStopByHand(besideStoppedNode(withKnownStanding(whole)));
  if (stoppedSince !== null) {
    const reasons = [reason('stopped_in_check')];
    // It may have been started while the control plane was away.
    const until = Math.max(stoppedSince + STOPPED_MS, input.silenceCountsFrom ?? 0);
    if (input.now < until) return { kind: 'wait', reasons, until };
    return input.policy.isRollback
      ? { kind: 'failed', reasons }
      : { kind: 'stalled', reasons, evidence: 'inconclusive' };
  }
  const readings = readingsOfCheck(input);
  const life = currentProcess(readings, input);
  const firstAnswer = life.findIndex((reading) => isAnswered(reading, input));
  const answered = firstAnswer < 0 ? [] : life.slice(firstAnswer);
  const verdict = byCriteria(readings, life, answered, input);
  if (verdict.kind !== 'failed') return verdict;
  const symptoms = verdict.reasons;
  const { evidence: seen, until = 0, reasons = symptoms } = diagnose({ symptoms, readings, answered }, input);
  // Its migration is over, so a restart or a fix can go on from its data.
  const evidence = seen === 'exited' && hasMadeBlocks(whole) ? 'worse' : seen;
  const response = responseTo(evidence, input.policy);
  if (response === 'wait' && input.now < until) return { kind: 'wait', reasons, until };
  // A rollback that fails stops nothing, while one that stalls would keep other nodes on the bad release.
  if (response === 'undo' || input.policy.isRollback) return { kind: 'failed', reasons };
  return { kind: 'stalled', reasons, evidence };
}

/** A component without a probe shows the height of its node, which grows without it. */
function hasMadeBlocks(input: HealthInput): boolean {
  return growthTimes(readingsOfCheck(input).filter((one) => hasMainProcess(one) && !one.unprobed)).length > 0;
}

/** The verdict of the criteria alone, whatever caused the symptoms and whatever an undo would do. */
function byCriteria(
  readings: readonly HealthReading[],
  life: readonly HealthReading[],
  answered: readonly HealthReading[],
  input: HealthInput,
): HealthVerdict {
  const crash = crashOf(readings, input);
  if (crash) return { kind: 'failed', reasons: [crash] };
  const last = readings.at(-1);
  const starting = answered.length === 0 && last !== undefined && mayBeStarting(last, input);
  return (
    failsAtOnce(life, answered, input) ??
    (starting ? whileStarting(readings, last, input) : afterStart(readings, answered, input))
  );
}

/** Another identity, or a validator that is on its way to jail, does not get the rest of its health wait. */
function failsAtOnce(
  life: readonly HealthReading[],
  answered: readonly HealthReading[],
  input: HealthInput,
): HealthVerdict | null {
  const reasons = decisiveFailures(life, input);
  if (reasons.length > 0) return { kind: 'failed', reasons };
  const proof = signingProof(answered, input);
  return proof.kind === 'missed' && proof.isUrgent ? { kind: 'failed', reasons: [proof.reason] } : null;
}

function whileStarting(readings: readonly HealthReading[], last: HealthReading, input: HealthInput): HealthVerdict {
  const { now, policy } = input;
  const silent = silence(readings, input);
  const cause = last.probeError ?? 'its process has not started yet';
  const startedBy = startupDeadline(input, last);
  if (now < startedBy) {
    return { kind: 'wait', reasons: [reason('node_starting', { cause }), ...silent], until: startedBy };
  }
  const late = [reason('startup_timed_out', { timeout: renderDuration(startedBy - input.commandEndedAt) })];
  // At a fork the other validators are migrating too.
  if (input.baseline?.signing?.mustSign && policy.kind !== 'fork') {
    late.push(reason('waiting_for_signature', { cause: 'it is still starting' }));
  }
  const persistent = persistentFailures(readings, input);
  if (persistent.length > 0) return { kind: 'failed', reasons: [...persistent, ...late] };
  return failAt(startedBy + policy.graceMs, [...doubts(readings, input), ...late], input);
}

function afterStart(
  readings: readonly HealthReading[],
  answered: readonly HealthReading[],
  input: HealthInput,
): HealthVerdict {
  const { now } = input;
  const windowEnd = waitEndsAt(readings, answered, input);
  const open = doubts(readings, input);
  if (now < windowEnd) {
    const watching = withRestarts(reason('health_window', { until: isoTime(windowEnd) }), input);
    return { kind: 'wait', reasons: [watching, ...open], until: windowEnd };
  }
  const last = answered.at(-1);
  if (last?.runtimeHealth === 'starting' && silence(readings, input).length === 0) {
    const until = startupDeadline(input, last) + RUNTIME_CHECK_MS;
    const cause = "the container's health check has not passed yet";
    if (now < until) return { kind: 'wait', reasons: [reason('node_starting', { cause })], until };
  }
  if (open.length === 0 && last !== undefined) return byHeight(answered, last, input);
  // No node is ready without new blocks, so the height must first show whether the node or its chain has stopped.
  // No validator is ready before its first signature, and its chain's record shows whether that is overdue.
  const onlyNotReady = last !== undefined && open.every(({ code }) => code === 'not_ready');
  if (onlyNotReady && mustGrow(input)) {
    const isTooEarly = heightProgress(answered, input).kind !== 'growing' || awaitsNextBlocks(answered, input);
    if (isTooEarly) return byHeight(answered, last, input);
  }
  const persistent = persistentFailures(readings, input);
  if (persistent.length > 0) return { kind: 'failed', reasons: persistent };
  const contactAt = sinceContact(readings, input)[0]?.receivedAt ?? 0;
  return failAt(graceEnd(Math.max(windowEnd, contactAt, lastGoodAt(readings, input)), input), open, input);
}

/**
 * The wait begins at the first answer of the current process, or at the end of the command for a node that answered from
 * the start. After repeated crashes it must be long enough to see the next one.
 */
function waitEndsAt(
  readings: readonly HealthReading[],
  answered: readonly HealthReading[],
  input: HealthInput,
): number {
  const [first] = answered;
  const { commandEndedAt, policy } = input;
  const restarts = first === undefined ? 0 : restartsSinceStart(readings, input);
  if (first === undefined || (first === readings[0] && restarts === 0)) return commandEndedAt + policy.waitMs;
  const usualUptimeMs = restarts < 2 ? 0 : (first.receivedAt - commandEndedAt) / restarts;
  return first.receivedAt + Math.max(policy.waitMs, Math.min(2 * usualUptimeMs, UNCLEAR_MS));
}

function failAt(deadline: number, reasons: readonly Reason[], { now }: HealthInput): HealthVerdict {
  return now < deadline ? { kind: 'wait', reasons, until: deadline } : { kind: 'failed', reasons };
}

function mustGrow({ baseline, policy }: HealthInput): boolean {
  return policy.checksHeight && (baseline?.heightGrowing === true || policy.kind === 'fork');
}

/** Every other criterion passes, so the height decides. */
function byHeight(answered: readonly HealthReading[], last: HealthReading, input: HealthInput): HealthVerdict {
  const { policy, now } = input;
  if (last.otherInstances?.length) {
    return { kind: 'stalled', reasons: [reason('duplicate_instance', { others: last.otherInstances.join(', ') })] };
  }
  const progress = mustGrow(input) ? heightProgress(answered, input) : null;
  if (progress === null || progress.kind === 'growing') return bySigning(answered, last, input, progress);
  const height = last.height ?? 'unknown';
  const cause = (last.height === null && last.probeError) || last.referenceError;
  const causes = cause ? [reason('probe_failed', { cause })] : [];
  const waiting = [reason('waiting_for_block', { height }), ...causes];
  // After a fork the chain waits for two thirds of the voting power, and a node may answer while it migrates.
  const patient = mayBeMigrating(policy) && growthTimes(answered).length === 0;
  const until = Math.max(
    patient ? startupDeadline(input, last) : 0,
    progress.kind === 'undecided' ? progress.until : 0,
  );
  if (now < until || progress.kind === 'undecided') return { kind: 'wait', reasons: waiting, until };
  if (progress.kind === 'stalled') return { kind: 'failed', reasons: [reason('sync_stalled', { height }), ...causes] };
  // The gate for a halted chain holds the next batch, but only a profile with a longest block interval has that gate.
  const gated = progress.kind === 'chain_halted' && !patient && input.chain.maxBlockIntervalMs !== null;
  // Only new blocks can clear up what was suspected before the halt.
  const suspected = policy.isRollback ? [] : suspicions(answered, input).map((one) => one.reason);
  return gated && suspected.length === 0
    ? bySigning(answered, last, input, progress)
    : { kind: 'stalled', reasons: [...suspected, ...waiting] };
}

/** Everything else passes, so a validator's signatures decide. No signature can be expected of a halted chain. */
function bySigning(
  answered: readonly HealthReading[],
  last: HealthReading,
  input: HealthInput,
  progress: HeightProgress | null,
): HealthVerdict {
  const { policy, baseline } = input;
  const standsStill = progress ? progress.kind === 'chain_halted' : isHalted(input.chain, input.now);
  const proof = standsStill ? null : signingProof(answered, input);
  if (proof?.kind === 'missed') return { kind: 'failed', reasons: [proof.reason] };
  const worse = policy.isRollback ? null : (standsStill ? byPeers : byComparison)(answered, input);
  if (proof?.kind === 'pending' && worse?.kind !== 'failed') {
    if (worse?.kind === 'stalled' && isCatchingUp(last))
      return { kind: 'stalled', reasons: [...worse.reasons, proof.reason] };
    const isSlow = isCatchingUp(last) || baseline?.signing?.unit === 'epoch';
    const syncedAt = answered.findLast(isCatchingUp) ?? answered[0] ?? last;
    const until = isSlow ? input.commandEndedAt + policy.catchUpMs : syncedAt.receivedAt + policy.waitMs + SIGNATURE_MS;
    return input.now < until
      ? { kind: 'wait', reasons: [proof.reason], until }
      : { kind: 'stalled', reasons: [proof.reason] };
  }
  if (worse) return worse;
  const syncing = answered.slice(-policy.consecutive).some((one) => one.syncStatus === 'syncing' || one.lagging);
  const outcome = { isHalted: progress?.kind === 'chain_halted', note: proof?.kind === 'signed' ? proof.note : null };
  return {
    kind: 'healthy',
    reason: withRestarts(passReason(answered, last, input, outcome), input),
    catchingUp: (syncing && baseline?.synced === true) || fallsBehind(answered, input)?.isFar === true,
  };
}

/** On a halted chain no validator signs, but it still shows whether it reaches its sentries. */
function byPeers(answered: readonly HealthReading[], input: HealthInput): HealthVerdict | null {
  return input.validatorDoubt ? byComparison(answered, { ...input, bystanders: [] }) : null;
}

/** The node works, but may be worse than before, or may have silenced a validator. Null if neither. */
function byComparison(answered: readonly HealthReading[], input: HealthInput): HealthVerdict | null {
  const { policy, now } = input;
  const own = suspicions(answered, input);
  const certain = own.filter(({ isCertain }) => isCertain);
  // A node that says it is syncing may have other work to finish first, which an undo would not spare it.
  const isSyncing = answered.at(-1)?.syncStatus === 'syncing';
  const kind = isSyncing || certain.every(({ lacksWitness }) => lacksWitness) ? 'stalled' : 'failed';
  if (certain.length > 0) return { kind, reasons: certain.map((one) => one.reason) };
  // At a fork, a validator that was not upgraded stops for that reason.
  const silenced = policy.kind === 'fork' ? null : silencesValidator(answered, input);
  if (silenced) {
    const reasons = [silenced.reason];
    if (!silenced.isCertain) return { kind: 'wait', reasons, until: now + policy.failingMs };
    return policy.isSentry && silenced.hasNoBlocks ? { kind: 'failed', reasons } : { kind: 'stalled', reasons };
  }
  return whileUnclear(own, answered, input);
}

/** Time without blocks shows nothing about a release, so it is added. At a fork, no later node waits for the result. */
function whileUnclear(
  own: readonly Suspicion[],
  answered: readonly HealthReading[],
  input: HealthInput,
): HealthVerdict | null {
  const { policy, now } = input;
  const stillMs = standstillMs(answered, input);
  const isCutShort = stillMs >= STALL_TOLERANCE_MS && policy.kind !== 'fork';
  if (own.length === 0 && !isCutShort) return null;
  const until =
    (answered[0]?.receivedAt ?? 0) +
    stillMs +
    Math.max(own.length > 0 ? UNCLEAR_MS : 0, isCutShort ? policy.waitMs : 0);
  const reasons = own.length > 0 ? own.map((one) => one.reason) : [reason('health_window', { until: isoTime(until) })];
  return now < until ? { kind: 'wait', reasons, until } : null;
}

function suspicions(answered: readonly HealthReading[], input: HealthInput): Suspicion[] {
  const ofLag = [fallsBehind, fallsBehindByAge, lostGround].flatMap((rule) => rule(answered, input) ?? []);
  const clearest = ofLag.find(({ isCertain }) => isCertain) ?? ofLag[0] ?? null;
  return [missesMore(answered, input), clearest].filter((one) => one !== null);
}
