import { stripVTControlCharacters } from 'node:util';
import { type CommandResult, type ConfigDrift, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { ROLLBACK_WAITS_FOR_DISK } from '@hoodcloud/domain/attempt/disk-wait';
import { messageOf, type Reason } from '@hoodcloud/domain/reasons/reasons';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { isAbandoned } from '@hoodcloud/domain/rollout/decide/check-controls';
import { type AgentCommandRow, findCommand, resultOf, whyLeftDown } from '../../commands/attempt-commands.ts';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { type Database, type Db, json } from '../../db/database.ts';
import type { PayloadCipher } from '../../db/payload-cipher.ts';
import { findValidation } from '../../health-checks/attempt-checks.ts';
import { openIncident } from '../../incidents/open-incident.ts';
import { leaveMaintenance } from '../../nodes/node-transition.ts';
import { restoreVersion, writeRolledOutVersions } from '../../nodes/rolled-out-version.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { wantedVersion } from '../release/upgrade-command.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { lockRolloutNode, type RolloutNodeRow, type RolloutRow } from '../store/rollout-row.ts';
import { type AttemptEnd, type AttemptEvidence, type CommandEvidence, evaluateAttemptEnd } from './attempt-end.ts';
import { readRollout, takeResults } from './latest-attempts.ts';
import { priorState } from './node-upgrade-steps.ts';
import { oldVersionCannotRun } from './one-way.ts';
import { versionOf } from './update-binary-version.ts';

type Row = Pick<RolloutNodeRow, 'previous_version' | 'previous_installed_checksum'>;
type Report = Pick<CommandResult, 'outcome' | 'installedChecksum' | 'runningChecksum'>;

const ACTOR = 'system:rollout';
/** The most that the column holds. */
const MAX_DOWNTIME_MS = 2 ** 31 - 1;

/**
 * Spec `MarkNodeUpgradeFailed`: finishes an unsuccessful attempt. One transaction records the status, phase, node state
 * and installed version, opens an incident if an operator is needed, and wakes the rollout. Idempotent.
 */
export async function markNodeUpgradeFailed(
  db: Database,
  ref: AttemptRef,
  error: string | undefined,
  payloads?: PayloadCipher,
): Promise<void> {
  await db.transaction().execute(async (tx) => {
    const row = await lockRolloutNode(tx, ref);
    if (row?.attempt_count !== ref.attempt) return;
    if (row.status !== 'in_progress' && row.status !== 'validating') return;
    await takeResults(tx, [ref]);
    const evidence = await loadEvidence(tx, ref, row, error ?? null);
    const end = evaluateAttemptEnd(evidence);
    // An agent that returns too late undoes its upgrade, unless the old version cannot run.
    const isCutOff = evidence.upgrade?.status === 'expired' && (row.upgrade_phase ?? 'PREPARING') !== 'PREPARING';
    const mayStay = isCutOff && (await oldVersionCannotRun(tx, ref, payloads));
    await recordFailure(tx, ref, row, mayStay ? { ...end, incident: 'upgrade_failed' } : end);
  });
}

/** Ends the attempt of a locked row as `end` says. */
export async function recordFailure(tx: Db, ref: AttemptRef, row: RolloutNodeRow, ended: AttemptEnd): Promise<void> {
  const end = await withWhyLeftDown(tx, ref, ended);
  const rollout = await readRollout(tx, ref.rolloutId);
  const downtime = await undoneDowntime(tx, ref);
  await transitionRolloutNode(tx, {
    ...ref,
    from: row.status,
    to: end.status,
    ...(end.phase && { phase: end.phase }),
    reason: withDirection(row, end.reason),
    actor: ACTOR,
    facts: {
      error_message: failureMessage(row, end.reason),
      error_code: end.errorCode ?? (await errorCode(tx, ref)),
      ...(downtime !== 0 && { downtime_ms: downtime }),
      log_tail: json(await failureLog(tx, ref)),
    },
  });
  await leaveMaintenance(tx, {
    nodeId: ref.nodeId,
    rolloutId: ref.rolloutId,
    reason: withDirection(row, end.reason),
    actor: ACTOR,
    to: end.nodeState === 'prior' ? await priorState(tx, ref.nodeId) : end.nodeState,
  });
  const report = await lastResult(tx, ref);
  // After a fork a whole undo fails at its start, when the previous release is back already.
  const isBack = end.undone || report?.installedChecksum === row.previous_installed_checksum;
  if (row.attempt_direction === 'upgrade')
    await (isBack ? recordPreviousVersion(tx, rollout, row) : recordKeptVersion(tx, rollout, row, report));
  if (end.incident) await raiseIncident(tx, ref, { rollout, row, report }, end, end.incident);
  await wakeRollout(tx, ref.rolloutId);
}

/** An undo that has restored the files without a start must not read as if the node were back. */
async function withWhyLeftDown(tx: Db, ref: AttemptRef, end: AttemptEnd): Promise<AttemptEnd> {
  const { params } = end.reason;
  if (!end.undone || params.error === undefined) return end;
  const why = whyLeftDown((await findCommand(tx, ref, 'COMPENSATE')) ?? (await findCommand(tx, ref, 'UPGRADE')));
  if (why === undefined) return end;
  const error = `${String(params.error).replace(/\.$/, '')}. ${why}`;
  return { ...end, nodeState: 'down', reason: { ...end.reason, params: { ...params, error } } };
}

/** A failed rollback shares its codes with a failed upgrade, and is worded differently. */
function withDirection({ attempt_direction: direction }: RolloutNodeRow, why: Reason): Reason {
  return direction === 'rollback' ? { ...why, params: { ...why.params, direction } } : why;
}

export function failureMessage(row: RolloutNodeRow, why: Reason): string {
  return messageOf(withDirection(row, why));
}

/** From the stop until the restored version started; 0 if nothing was restored, and null if it was not started. */
async function undoneDowntime(tx: Db, ref: AttemptRef): Promise<number | null> {
  const result = resultOf((await findCommand(tx, ref, 'COMPENSATE')) ?? (await findCommand(tx, ref, 'UPGRADE')));
  if (result?.outcome !== Outcome.ROLLED_BACK) return 0;
  return result.stoppedBecause ? null : Math.min(result.downtimeMs, MAX_DOWNTIME_MS);
}

export async function loadEvidence(
  tx: Db,
  ref: AttemptRef,
  row: RolloutNodeRow,
  controlPlaneError: string | null,
): Promise<AttemptEvidence> {
  const validation = await findValidation(tx, ref);
  const reasons = (validation?.reasons ?? []) as readonly Reason[];
  return {
    direction: row.attempt_direction,
    upgrade: commandEvidence(await findCommand(tx, ref, 'UPGRADE')),
    compensate: commandEvidence(await findCommand(tx, ref, 'COMPENSATE')),
    confirmation: commandEvidence(await findCommand(tx, ref, 'CONFIRM')),
    healthFailure: validation?.status === 'failed' ? reasons.map(messageOf).join(' ') : null,
    abandoned: isAbandoned(reasons),
    controlPlaneError,
  };
}

function commandEvidence(command: AgentCommandRow | null): CommandEvidence | null {
  if (!command) return null;
  const second = command.outcome === 'failed_rollback' ? resultOf({ result: command.late_result }) : null;
  const isUndone = second?.outcome === Outcome.ROLLED_BACK;
  const { errorCode: code, errorMessage = '', steps = [] } = (isUndone ? second : resultOf(command)) ?? {};
  const begun = steps.map(({ actionName }) => actionName);
  const keptNewRelease = code === 'left_running' || code === 'attempt_confirmed';
  return {
    status: command.status,
    outcome: isUndone ? 'rolled_back' : command.outcome,
    error: errorMessage,
    begun,
    keptNewRelease,
  };
}

/**
 * The last log lines of the failed version, from the undo if there was one, otherwise from the upgrade. If a local
 * config edit blocked the upgrade and the chain allows it, the diff comes first.
 */
async function failureLog(tx: Db, ref: AttemptRef): Promise<readonly string[]> {
  for (const operation of ['COMPENSATE', 'CONFIRM', 'UPGRADE'] as const) {
    const { logTail = [], configDrifts = [] } = resultOf(await findCommand(tx, ref, operation)) ?? {};
    const drift = configDrifts.filter(({ overwritten }) => !overwritten).flatMap(diffOf);
    const lines = [...drift, ...logTail.map((line) => stripVTControlCharacters(line))];
    if (lines.length > 0) return lines;
  }
  return [];
}

/** The agent's error code for the upgrade command; null when it reported none. */
export async function errorCode(tx: Db, ref: AttemptRef): Promise<string | null> {
  const { errorCode: code = '' } = resultOf(await findCommand(tx, ref, 'UPGRADE')) ?? {};
  return code === '' ? null : code.slice(0, 60);
}

function diffOf({ path, diff }: ConfigDrift): string[] {
  return diff.length === 0 ? [] : [`--- ${path} as last written`, `+++ ${path} on the host`, ...diff];
}

/** Restores the recorded version after an undo. */
export async function recordPreviousVersion(tx: Db, rollout: RolloutRow, row: RolloutNodeRow): Promise<void> {
  const component = { node_id: row.node_id, binary_name: rollout.binary_name };
  await restoreVersion(tx, component, wantedVersion(rollout, row).checksum, {
    binary_version: row.previous_version,
    binary_url: row.previous_binary_url,
    binary_checksum: row.previous_checksum,
    artifact_member: row.previous_artifact_member,
    artifact_contents: row.previous_artifact_contents,
    installed_checksum: row.previous_installed_checksum,
    rolled_out_checksum: row.previous_installed_checksum,
    config_hashes: json(row.previous_config_hashes),
  });
}

/** No heartbeat shows a release that has never run. */
async function recordKeptVersion(
  tx: Db,
  rollout: RolloutRow,
  row: RolloutNodeRow,
  result: CommandResult | null,
): Promise<void> {
  if (result?.outcome !== Outcome.FAILED_ROLLBACK) return;
  if (!result.steps.some((step) => step.actionName === 'install_artifact' && step.result === 'executed')) return;
  await writeRolledOutVersions(tx, [{ ...versionOf(rollout, { row, result }), config_hashes: {} }]);
}

/** The answer to the attempt's last command. */
async function lastResult(tx: Db, ref: AttemptRef): Promise<CommandResult | null> {
  const last =
    (await findCommand(tx, ref, 'COMPENSATE')) ??
    (await findCommand(tx, ref, 'CONFIRM')) ??
    (await findCommand(tx, ref, 'UPGRADE'));
  return resultOf(last) ?? null;
}

async function raiseIncident(
  tx: Db,
  ref: AttemptRef,
  {
    rollout,
    row,
    report,
  }: { readonly rollout: RolloutRow; readonly row: RolloutNodeRow; readonly report: Report | null },
  end: AttemptEnd,
  category: 'upgrade_failed' | 'upgrade_rollback_failed',
): Promise<void> {
  const { name } = await tx.selectFrom('nodes').select('name').where('id', '=', ref.nodeId).executeTakeFirstOrThrow();
  const what =
    category === 'upgrade_failed'
      ? `The upgrade of ${name} to ${rollout.target_version} failed and could not be rolled back`
      : `The rollback of ${name} from ${rollout.target_version} failed`;
  const next =
    category === 'upgrade_failed' && messageOf(end.reason).includes(ROLLBACK_WAITS_FOR_DISK)
      ? '(Free some space on the host, or make its file system writable. This incident then resolves by itself.)'
      : 'No further automatic action is taken: investigate on its host or in its cluster.';
  // A node that runs although its undo is unfinished has not recovered by being well.
  const isUnwell =
    !report || report.outcome === Outcome.COMPLETED || (report.outcome !== Outcome.REFUSED && !report.runningChecksum);
  const runs = end.keptNewRelease
    ? `The node was left untouched on ${rollout.target_version}.`
    : whatRuns(rollout.target_version, row, report);
  // The sentence of this reason would repeat the first one.
  const why =
    end.reason.code === 'failed_rollback'
      ? `The error was: ${end.reason.params.error}`
      : failureMessage(row, end.reason);
  await openIncident(tx, {
    category,
    severity: 'critical',
    nodeId: ref.nodeId,
    rolloutId: ref.rolloutId,
    dedupeKey: attemptIdOf(ref),
    summary: `${what}. ${runs} ${why.replace(/\.$/, '')}. ${next}`,
    recoveryPlan: rollout.recovery_plan,
    details: { was_unwell: isUnwell && !end.keptNewRelease },
    reason: withDirection(row, end.reason),
    actor: ACTOR,
  });
}

/**
 * A sentence about what a failed attempt has left on the host. It rests on the agent's answer, because the latest
 * heartbeat may be from before the failure. It is in the past tense, because the incident may outlast it.
 * @param report the answer to the attempt's last command; null if there was none
 */
export function whatRuns(target: string, row: Row, report: Report | null): string {
  if (report === null) return 'The agent has not reported what the node runs now.';
  const { outcome, installedChecksum: installed, runningChecksum: running } = report;
  if (outcome === Outcome.REFUSED) return 'The agent refused its last command and left the node as it was.';
  if (installed === '') return 'The agent could not read what the node runs now.';
  const previous = row.previous_installed_checksum;
  const named = (checksum: string): string => {
    if (previous === null) return checksum;
    return bareSha256(checksum) === bareSha256(previous) ? (row.previous_version ?? 'the previous version') : target;
  };
  if (running === '') return `That left the node down, with ${named(installed)} installed.`;
  if (outcome === Outcome.COMPLETED) return `The node was started on ${named(installed)} and did not become healthy.`;
  if (running !== installed) return `That left the node running ${named(running)}, with ${named(installed)} installed.`;
  return `That left the node on ${named(running)}.`;
}
