import { type Reason, type ReasonCode, reason } from '../reasons/reasons.ts';
import { REDIAL_MS } from './baseline.ts';
import { isHalted } from './chain-height.ts';
import { crashOf, graceEnd, silence } from './failed-criteria.ts';
import { hasMainProcess } from './health-criteria.ts';
import type { HealthInput, HealthReading } from './health-input.ts';
import { type HeightProgress, heightProgress, standstillMs, stoodStillLately } from './height-progress.ts';
import { growthTimes } from './pace.ts';
import { isCatchingUp, signingProof } from './signing-proof.ts';
import { isAnswered, mayBeMigrating, startupDeadline } from './startup.ts';
import { type Evidence, isOneWay } from './undo-rule.ts';

export interface Diagnosis {
  readonly evidence: Evidence;
  /** How long the node may stay as it is before a person is asked, in epoch milliseconds. Omitted: no longer. */
  readonly until?: number;
  /** What to report instead of the symptoms. */
  readonly reasons?: readonly Reason[];
}

/** Why a node does not pass, and its readings since the upgrade, oldest first. */
interface Observation {
  readonly symptoms: readonly Reason[];
  readonly readings: readonly HealthReading[];
  /** Those of the current process, from its first answer on. */
  readonly answered: readonly HealthReading[];
}

const WORSE: Diagnosis = { evidence: 'worse' };
/** What a good release shows while it has no peers, or is too busy for some probes. */
const SETTLING: readonly ReasonCode[] = ['health_regressed', 'application_unknown', 'sync_unknown', 'probe_failed'];
/** What may follow from that, or from being behind. */
const CONSEQUENCES: readonly ReasonCode[] = ['not_ready', 'container_unhealthy', 'other_component_unhealthy'];
/** What only a halt can excuse. */
const STANDSTILL: readonly ReasonCode[] = ['sync_stalled', 'stopped_signing'];
const EXCUSABLE = [...SETTLING, ...CONSEQUENCES, ...STANDSTILL];
/** On a slower chain, waiting to see whether it has halted would keep a bad release for too long. */
const HALT_SHOWS_MS = 120_000;
/** Longer than the agent's longest back-off together with its wait for the confirmation of a key. */
const RESTART_MS = 60_000;

function shows({ symptoms }: Observation, ...codes: readonly ReasonCode[]): boolean {
  return symptoms.some(({ code }) => codes.includes(code));
}

/** What the symptoms of a node that does not pass say about its new version. */
export function diagnose(seen: Observation, input: HealthInput): Diagnosis {
  const { readings } = seen;
  const last = readings.at(-1);
  const silent = silence(readings, input);
  if (last === undefined || silent.length > 0) {
    return { evidence: 'inconclusive', until: graceEnd(last?.receivedAt ?? 0, input), reasons: silent };
  }
  if (shows(seen, 'keys_added')) return { evidence: 'key_gained' };
  const crash = crashOf(readings, input);
  if (crash) return afterCrash(crash, readings, last, input);
  if (shows(seen, 'keys_changed', 'network_changed')) return WORSE;
  // From outside, a start that hangs looks like one that loads a large database.
  if (shows(seen, 'startup_timed_out')) return { evidence: 'progressing' };
  const until = shows(seen, 'stopped_signing') ? 0 : startupDeadline(input, last);
  if (isMigrating(seen, input)) return { evidence: 'progressing', until };
  const absent = absence(readings, last, input);
  if (absent) return absent;
  if (seen.symptoms.some(({ code }) => !EXCUSABLE.includes(code))) return WORSE;
  const diagnosis = byProgress(seen, last, until, input);
  return diagnosis.evidence === 'worse' ? unlessCutOff(diagnosis, seen, until, input) : diagnosis;
}

/** Where an undo would leave the node down, its service manager or its agent first gets the time to start it again. */
function afterCrash(
  { code }: Reason,
  readings: readonly HealthReading[],
  last: HealthReading,
  { now, policy }: HealthInput,
): Diagnosis {
  if (hasMainProcess(last)) return WORSE;
  const until = (readings[readings.findLastIndex(hasMainProcess) + 1] ?? last).receivedAt + RESTART_MS;
  if (code === 'no_main_process' && isOneWay(policy) && now < until) return { evidence: 'inconclusive', until };
  return policy.oneWayData === 'sibling' ? WORSE : { evidence: 'exited' };
}

/** A host that has lost the control plane may have lost its peers too, and so may a node whose sentries were away. */
function unlessCutOff(
  worse: Diagnosis,
  { symptoms, answered }: Observation,
  until: number,
  input: HealthInput,
): Diagnosis {
  const isRecent = (at?: number | null): boolean => at != null && input.now < at + REDIAL_MS;
  const excused: Diagnosis = { ...worse, evidence: 'inconclusive', until };
  if (isRecent(input.reconnectedAt)) return excused;
  const reasons = [...(worse.reasons ?? symptoms), reason('sentries_away')];
  const hadNoBlocks = stoodStillLately(answered, input) || standstillMs(answered, input) > 0;
  return hadNoBlocks && isRecent(input.sentriesAwayAt) ? { ...excused, reasons } : worse;
}

/** A migration is over only when the node shows new blocks, or answers at all if it has no height. */
function isMigrating({ readings, answered }: Observation, { policy }: HealthInput): boolean {
  return mayBeMigrating(policy) && (policy.checksHeight ? growthTimes(readings) : answered).length === 0;
}

/** A node that has just lost its process or stopped answering may be restarting or busy. After the grace time it hangs. */
function absence(readings: readonly HealthReading[], last: HealthReading, input: HealthInput): Diagnosis | null {
  const responds = (one: HealthReading): boolean => isAnswered(one, input) || one.height !== null;
  const present = readings.findLast(hasMainProcess(last) ? responds : hasMainProcess);
  if (present === last) return null;
  const until = (present?.receivedAt ?? 0) + input.policy.graceMs;
  return input.now < until ? { evidence: 'inconclusive', until } : WORSE;
}

/** The old version made no blocks either, and may be the one that halted the chain. */
function stoodStillBefore({ baseline, chain, commandEndedAt }: HealthInput): boolean {
  return baseline?.heightGrowing === false && (baseline.height != null || isHalted(chain, commandEndedAt));
}

function byProgress(seen: Observation, last: HealthReading, until: number, input: HealthInput): Diagnosis {
  const { symptoms, answered } = seen;
  const { policy, now } = input;
  const hasHeight = policy.checksHeight && last.height !== null;
  const height = hasHeight ? heightProgress(answered, input) : null;
  const progress = height?.kind ?? null;
  const noBlock = progress === 'growing' ? [] : [reason('waiting_for_block', { height: last.height ?? 'unknown' })];
  const halted: Diagnosis = { evidence: 'inconclusive', until, reasons: [...symptoms, ...noBlock] };
  if (stoodStillBefore(input)) return halted;
  // What the halt of a chain has broken needs some time after its first new blocks.
  const hasResumed = (progress === 'growing' || progress === 'undecided') && stoodStillLately(answered, input);
  if (hasResumed && !shows(seen, 'stopped_signing')) return halted;
  if (shows(seen, ...STANDSTILL)) return WORSE;
  const proof = signingProof(answered, input);
  if (proof.kind === 'missed') return { ...WORSE, reasons: [...symptoms, proof.reason] };
  if (progress === 'chain_halted') return halted;
  if (progress === null || progress === 'stalled') return WORSE;
  if (progress === 'unexplained') return withoutWitness([...symptoms, ...noBlock], input);
  // What depends on the node, such as a validator client, recovers a little after it has caught up.
  if (answered.some((one) => isCatchingUp(one) && now < one.receivedAt + policy.graceMs)) {
    return { evidence: 'progressing', until: input.commandEndedAt + policy.catchUpMs };
  }
  return whileAtHead(seen, height, proof.kind === 'signed', until, input);
}

function whileAtHead(
  seen: Observation,
  height: HeightProgress | null,
  signs: boolean,
  until: number,
  { now, policy }: HealthInput,
): Diagnosis {
  // The chain's own record outweighs a readiness metric. CometBFT's, for one, leaves out the votes for nil.
  const doesItsDuty = signs && seen.symptoms.every(({ code }) => code === 'not_ready');
  const isExcused = doesItsDuty || shows(seen, ...SETTLING);
  if (height?.kind !== 'undecided') return isExcused ? { evidence: 'progressing', until } : WORSE;
  // The height is decided by a later heartbeat.
  const waits = isExcused || height.until < now + HALT_SHOWS_MS;
  return waits ? { evidence: 'inconclusive', until: now + policy.maxReadingAgeMs } : WORSE;
}

/** Nothing tells this node from one on a halted chain, whose other operators have stopped their nodes. */
function withoutWitness(reasons: readonly Reason[], input: HealthInput): Diagnosis {
  // If the chain does go on, a validator is on its way to jail.
  const page = input.baseline?.signing?.mustSign
    ? [reason('waiting_for_signature', { cause: 'it sees no new block' })]
    : [];
  return { evidence: 'inconclusive', reasons: [...reasons, ...page] };
}
