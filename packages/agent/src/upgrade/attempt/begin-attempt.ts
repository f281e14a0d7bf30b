import { fromJson } from '@bufbuild/protobuf';
import { UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { shouldRun } from '@hoodcloud/domain/guards/run-intent';
import { AgentError } from '../../errors/agent-error.ts';
import { isCrashing } from '../../lifecycle/crash-loop.ts';
import type { ManagedService } from '../../lifecycle/managed-service.ts';
import { readBackupManifest } from '../../runtime/backup/backup-manifest.ts';
import { isMeantToRun } from '../../runtime/contract/runtime-adapter.ts';
import type { BeforeState, Component } from '../executor/action.ts';
import { type AttemptRecord, goBackFromHere, newRecord } from '../record/attempt-record.ts';
import { type ServiceEnvironment, serviceOf } from '../record/service-of.ts';
import { type AttemptCommand, readPayload } from '../record/upgrade-request.ts';
import { backupDirOf, type RunEnvironment } from './attempt-run.ts';
import { stepsOf } from './attempt-steps.ts';

/**
 * Creates the record of a new attempt, with the service's current state. It is not saved yet.
 * @throws AgentError `host_unsettled` while an earlier attempt holds the service down
 */
export async function beginAttempt(
  { request, component, payload, undoes, afterRestore }: Omit<AttemptCommand, 'commandId' | 'deadlineAtMs'>,
  environment: ServiceEnvironment,
): Promise<AttemptRecord> {
  const before = await findBeforeState(serviceOf(environment, component), request.budgets.stableMs);
  const attempt = {
    attemptId: request.attemptId,
    binaryName: request.binaryName,
    payload,
    createdAtMs: environment.now(),
  };
  return {
    ...newRecord(attempt, before),
    ...(undoes !== undefined && { undoes }),
    ...(afterRestore && { afterRestore }),
  };
}

/**
 * The service's state before the upgrade, for the undo.
 * @throws AgentError `host_unsettled`
 */
export async function findBeforeState(service: ManagedService, stableMs: number): Promise<BeforeState> {
  const { intent, status } = await service.peek();
  if (status.held && !intent.isFenced) {
    throw new AgentError(
      'host_unsettled',
      `${service.parts.runtime.serviceName()} is still held down by an earlier attempt that could not be undone: repair it as \`hoodcloud-agent doctor\` says, then try again`,
    );
  }
  const { mainPid, mainPidStartedAt, installedChecksum, runningChecksum } = status;
  const crashed = intent.state === 'restart' || (await isCrashing(status, stableMs));
  return {
    wantedRunning: shouldRun(intent),
    crashed,
    mainPid,
    mainPidStartedAt,
    installedChecksum,
    runningChecksum,
  };
}

/**
 * Rebuilds the record of an attempt that has a backup but whose record was quarantined as unreadable. Its progress is
 * unknown, and starting over could back up a half-upgraded host, so it is undone with every step in doubt.
 * @returns a record that can only be undone; null if the attempt never started on this host
 */
export async function rebuildLostRecord(
  component: Component,
  attemptId: string,
  payload: AttemptRecord['payload'],
  environment: RunEnvironment,
): Promise<AttemptRecord | null> {
  const now = environment.now();
  const manifest = await readBackupManifest(backupDirOf(component, attemptId));
  if (manifest === null) return null;
  const request = readPayload(fromJson(UpgradePayloadSchema, payload));
  const status = await component.runtime.status();
  const attempt = { attemptId, binaryName: component.binaryName, payload, createdAtMs: now };
  const record = newRecord(attempt, {
    wantedRunning: isMeantToRun(status) || status.held, // held: the attempt stopped it
    mainPid: null,
    mainPidStartedAt: null,
    installedChecksum: manifest.releaseChecksum ?? manifest.artifact?.content?.originalChecksum ?? null,
    runningChecksum: null,
  });
  const why = 'the record of this attempt was unreadable, so everything was restored from its backup';
  goBackFromHere(record, 'record_lost', why);
  const { changes, confirmation } = await stepsOf({ ...environment, component, record, request });
  record.progress.steps = [...changes, ...confirmation].map(({ name }) => ({
    name,
    state: 'intended',
    startedAtMs: now,
    durationMs: 0,
    errorMessage: null,
  }));
  return record;
}
