import { randomUUID } from 'node:crypto';
import { create, toJson } from '@bufbuild/protobuf';
import { ArtifactKind, UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { isDrainHook } from '@hoodcloud/domain/state/vendor-hook';
import { AgentError } from '../../errors/agent-error.ts';
import { checkRunsInstalled } from '../actions/replaced-binary.ts';
import { needsRestart } from '../actions/restart-actions.ts';
import type { ExecutionProgress } from '../executor/executor.ts';
import { type AttemptRecord, payloadOf, type RestartCause } from '../record/attempt-record.ts';
import { type AttemptCommand, recordedCommand, recordedRequest } from '../record/upgrade-request.ts';
import { AttemptOperations } from './attempt-operations.ts';
import type { RunEnvironment } from './attempt-run.ts';
import { beginAttempt } from './begin-attempt.ts';

export interface Restart extends Pick<AttemptCommand, 'component' | 'payload' | 'request'> {
  /** Ends the waits for load balancers. */
  readonly due?: AbortSignal;
  readonly onProgress: (progress: ExecutionProgress) => void;
}

/**
 * Restarts a node on the release that it runs, as an attempt that is resumed after a crash.
 * @throws AgentError `superseded` | `binary_replaced` | `host_unsettled`; nothing has changed then
 */
export async function restartNode(
  environment: RunEnvironment,
  command: Restart,
  cause: RestartCause,
): Promise<AttemptRecord> {
  const { component, payload, request, due, onProgress } = command;
  const begun = await beginAttempt({ component, payload, request }, environment);
  const { before } = begun;
  // This also keeps a command that is delivered again from restarting the node twice.
  if (cause === 'reconnect' && (!needsRestart(before) || before.mainPid !== payloadOf(begun).restartPid))
    throw new AgentError('superseded', 'the node has been stopped or restarted since');
  const record = asRestart(begun, cause);
  // What somebody has installed by hand may be a fork's binary, which must not start before the height.
  if (needsRestart(before))
    await checkRunsInstalled({ ...recordedRequest(record), runtime: component.runtime, before });
  const operations = new AttemptOperations(environment, (_command, _attempt, progress) => onProgress(progress));
  const armed = due && { checksum: request.artifact.checksum, due };
  await operations.resume(record, { ...recordedCommand(record, 'UPGRADE', component), armed });
  return record;
}

/** Makes an open attempt of one that was begun with a command's request. Nothing of its release remains in it. */
export function asRestart(begun: AttemptRecord, change: RestartCause): AttemptRecord {
  const { binaryName, before, progress } = begun;
  const { installedChecksum } = before;
  const sent = payloadOf(begun);
  const { hooks } = recordedRequest(begun);
  const kept = needsRestart(before) ? hooks.filter((hook) => hook.at === 'duty' || isDrainHook(hook, hooks)) : [];
  const { operation, sourceVersion, budgets, healthProbes, haltHeightDue, artifact } = sent;
  const attemptId = `restart.${binaryName}`;
  const payload = create(UpgradePayloadSchema, {
    attemptId,
    operation,
    binaryName,
    sourceVersion,
    targetVersion: sourceVersion,
    artifact: {
      kind: artifact?.kind === ArtifactKind.IMAGE ? ArtifactKind.IMAGE : ArtifactKind.FILE,
      checksum: installedChecksum ?? artifact?.checksum ?? '',
    },
    hooks: sent.hooks.filter(({ name }) => kept.some((hook) => hook.name === name)),
    haltHeightDue,
    ...(budgets && { budgets }),
    ...(healthProbes && { healthProbes }),
  });
  // It never expires, because an undo would restart the node as well.
  const open = { commandId: randomUUID(), deadlineAtMs: Date.UTC(9999, 0), result: null, acknowledged: false };
  return {
    ...begun,
    attemptId,
    payload: toJson(UpgradePayloadSchema, payload),
    progress: { ...progress, installedChecksum },
    operations: { UPGRADE: open },
    restart: change,
  };
}
