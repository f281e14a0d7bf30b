import { join } from 'node:path';
import { fromJson } from '@bufbuild/protobuf';
import { CommandResultSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import type { Logger } from 'pino';
import type { FaultPoint } from '../../host/fault-point.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
import { writePrivateFile } from '../../host/record-file.ts';
import { followStartsInHold } from '../../lifecycle/stop-service.ts';
import { backupHomeOf, backupRoot } from '../../runtime/backup/backup-manifest.ts';
import { EXIT_LOG_LINES, errorLines } from '../../runtime/service/error-line.ts';
import { dependsOnDataDir } from '../actions/checkpoint-actions.ts';
import { keepsRelease } from '../actions/keep-release.ts';
import { endedInHalt } from '../actions/restart-actions.ts';
import { hookLogName } from '../actions/vendor-hook.ts';
import { artifactFor } from '../cosmovisor/cosmovisor-fork.ts';
import type { Component } from '../executor/action.ts';
import type { Execution, ExecutionOutcome, ExecutionParams, ExecutionProgress } from '../executor/executor.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { AttemptStore } from '../record/attempt-store.ts';
import { listBackups } from '../record/backup-retention.ts';
import { type ServiceEnvironment, serviceOf } from '../record/service-of.ts';
import { recordedRequest, type UpgradeRequest } from '../record/upgrade-request.ts';
import { stepsOf } from './attempt-steps.ts';
import { Draining, type Rotation } from './draining.ts';
import { mustKeepRunning, oldVersionCannotRun } from './one-way.ts';
import { runErrorSteps } from './rollback-hooks.ts';
import { reserveOf } from './rollback-reserve.ts';

/** The failed version's last lines, beside its backup. */
export const FAILED_VERSION_LOG = 'failed-version.log';
const REPORTED_LOG_LINES = 20;
const REPORTED_LINE_CHARACTERS = 2_000;

export interface RunEnvironment extends ServiceEnvironment {
  readonly log: Logger;
  readonly faultPoint: FaultPoint;
  /** Absent where the agent upgrades itself, which stops no node. */
  readonly rotation?: Rotation | undefined;
  /** Resolves when the commands that were queued during the agent's absence have had time to arrive. */
  readonly firstCommands?: () => Promise<void>;
}

interface RunOptions {
  /** Which actions to run going forward; the undo is the same for both. */
  readonly way?: 'upgrade' | 'confirmation';
  /** Ends an upgrade that has not stopped its node yet. */
  readonly due?: AbortSignal | undefined;
}

/** Runs an attempt from its recorded position and direction, and records every step. */
export async function runAttempt(
  environment: RunEnvironment,
  component: Component,
  record: AttemptRecord,
  request: UpgradeRequest,
  onProgress: (progress: ExecutionProgress) => void,
  { way = 'upgrade', due }: RunOptions = {},
): Promise<ExecutionOutcome> {
  const { store, log, faultPoint, now } = environment;
  const onSaveFailed = (error: unknown) =>
    log.error({ err: error, attempt: record.attemptId }, 'the record could not be written');
  const steps = await stepsOf({ ...environment, component, record, request }, due);
  const params = { ...(await paramsOfAttempt(environment, component, record, request)), purpose: request.purpose };
  const { hooks } = request;
  const execution: Execution = {
    actions: steps[way],
    reserve: reserveOf(store, component),
    undo: [...steps.changes, ...steps.confirmation],
    params,
    progress: record.progress,
    save: () => store.save(record),
    onSaveFailed,
    // Without an action, every step has succeeded and only the record could not be written.
    keepsChanges: async ({ action }) =>
      record.restart
        ? endedInHalt(record, component)
        : (way === 'confirmation' || action === null) && mustKeepRunning(record, component),
    beforeUndo: async () => {
      record.progress.keepsRelease ??= await keepsRelease(record, params).catch(() => false);
      await keepLog(environment, component, record);
      await runErrorSteps(execution, hooks);
    },
    onProgress,
    faultPoint,
    now,
  };
  const draining = new Draining(execution, { ...environment, binaryName: record.binaryName, hooks, due });
  if (way === 'confirmation' && hooks.some((hook) => hook.inRollback)) {
    await draining.putBack();
    return 'completed';
  }
  const outcome = await draining.execute().finally(() => component.runtime.unlockInstaller?.());
  if (outcome === 'completed' && (record.undoes !== undefined || record.restart)) await draining.tryPutBack();
  return outcome;
}

/** Builds the actions' input from the command, the host's records and the service's earlier state. */
export async function paramsOfAttempt(
  environment: RunEnvironment,
  component: Component,
  record: AttemptRecord,
  request: UpgradeRequest,
): Promise<ExecutionParams> {
  const { store } = environment;
  const backupDir = backupDirOf(component, record.attemptId);
  const backups = await listBackups(backupRoot(backupHomeOf(component)));
  const putBack = await restoredLocally(store, record);
  const dataDir = component.runtime.isDataRemote ? null : component.dataDir;
  const service = serviceOf(environment, component);
  followStartsInHold(service);
  return {
    runtime: component.runtime,
    service,
    ifDown: record.undoes === undefined ? request.ifDown : 'named', // a local rollback shows the start in its preview
    doubleSignCheck: component.doubleSignCheck,
    probes: component.probes,
    validatorKeys: component.validatorKeys,
    hostDifferences: component.hostDifferences,
    takesCheckpoint: dependsOnDataDir(request.checkpoint),
    isOneWay: () => oldVersionCannotRun(record, component),
    purpose: request.purpose === 'fork' ? 'arming' : request.purpose,
    preset: request.preset,
    healthProbes: request.healthProbes ?? undefined,
    artifact: artifactFor(request.artifact, record.cosmovisor),
    configFiles: request.configFiles.map(({ restoreAttemptId, ...file }) => ({
      ...file,
      lastWrittenChecksum: putBack.has(file.path) ? (putBack.get(file.path) ?? null) : file.lastWrittenChecksum,
      ...(restoreAttemptId !== null && { restoreFrom: backupDirOf(component, restoreAttemptId) }),
    })),
    driftPolicy: request.driftPolicy,
    driftReporting: {
      showDiff: request.showDrift,
      lastWritten: (path, checksum) => lastWritten(store, component, path, checksum),
      report: (drift) => {
        const others = (record.configDrifts ?? []).filter(({ path }) => path !== drift.path);
        record.configDrifts = [...others, drift];
      },
    },
    backupDir,
    earlierBackupDirs: backups.filter((dir) => dir !== backupDir),
    ...(request.freeBytes > 0 && { freeSpace: { dataDir, bytes: request.freeBytes } }),
    budgets: request.budgets,
    before: record.before,
  };
}

/**
 * The checksums of configs restored by manual rollbacks; null for a removed file. The control plane does not know about
 * these writes, so the next upgrade would otherwise report them as drift.
 */
async function restoredLocally(store: AttemptStore, record: AttemptRecord): Promise<Map<string, string | null>> {
  const earlier = (await store.list()).filter(
    ({ binaryName, outcome, createdAtMs }) =>
      binaryName === record.binaryName && outcome === 'completed' && createdAtMs < record.createdAtMs,
  );
  const putBack = new Map<string, string | null>();
  for (const byHand of earlier.toReversed()) {
    const { configFiles } = recordedRequest(byHand);
    const { configChecksums } = fromJson(CommandResultSchema, byHand.operations.UPGRADE?.result ?? {});
    for (const { path } of configFiles) {
      if (byHand.undoes === undefined) putBack.delete(path);
      else putBack.set(path, configChecksums[path] ?? null);
    }
  }
  return putBack;
}

/** `{data_dir}/.upgrade-backup/{attempt_id}` (spec "Backup Directory"). */
export function backupDirOf(component: Component, attemptId: string): string {
  return join(backupRoot(backupHomeOf(component)), attemptId);
}

/** The content that an attempt wrote there, as its record keeps it. */
async function lastWritten(
  store: AttemptStore,
  { binaryName }: Component,
  path: string,
  checksum: string,
): Promise<Uint8Array | null> {
  for (const record of await store.list()) {
    if (record.binaryName !== binaryName) continue;
    const file = recordedRequest(record).configFiles.find((config) => config.path === path);
    if (file?.checksum === checksum) return file.content;
  }
  return null;
}

/** A person has started the previous version during the health check, so the log ends with its lines. */
async function wasPutBack({ runtime }: Component, { before, progress, operations }: AttemptRecord): Promise<boolean> {
  if (operations.COMPENSATE === undefined || progress.installedChecksum === before.installedChecksum) return false;
  const status = await runtime.status().catch(() => null);
  return status?.state === 'running' && status.runningChecksum === before.installedChecksum;
}

/** Saves the failed version's log with the backup and in the result, before the undo starts another version. */
async function keepLog({ log }: RunEnvironment, component: Component, record: AttemptRecord): Promise<void> {
  if (await keepHookWords(record, component)) return;
  const wasStarted = record.progress.steps.some(({ name, state }) => name === 'start_node' && state !== 'already_done');
  if (!wasStarted || record.logTail.length > 0) return;
  try {
    if (await wasPutBack(component, record)) return;
    const lines = await component.runtime.logTail(EXIT_LOG_LINES);
    record.logTail = errorLines(lines, REPORTED_LOG_LINES).map((line) => line.slice(0, REPORTED_LINE_CHARACTERS));
    const dir = backupDirOf(component, record.attemptId);
    await makeListable(dir);
    await writePrivateFile(join(dir, FAILED_VERSION_LOG), `${lines.join('\n')}\n`);
  } catch (error) {
    // a missing log must not keep the old version from coming back
    log.warn({ err: error, attempt: record.attemptId }, 'the log of the failed version could not be kept');
  }
}

/** If a hook failed, uses the end of its output instead, which is already stored with the backup. */
async function keepHookWords(record: AttemptRecord, component: Component): Promise<boolean> {
  const step = record.progress.failure?.action ?? null;
  if (step === null || hookPointOf(step) === null) return false;
  const said = await readTextIfThere(join(backupDirOf(component, record.attemptId), hookLogName(step, 'step')));
  const lines = said?.trimEnd().split('\n') ?? [];
  record.logTail = errorLines(lines, REPORTED_LOG_LINES).map((line) => line.slice(0, REPORTED_LINE_CHARACTERS));
  return true;
}
