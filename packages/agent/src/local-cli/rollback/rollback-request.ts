import { randomUUID } from 'node:crypto';
import { create, toJson } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CheckpointPolicy,
  Operation,
  type UpgradePayload,
  UpgradePayloadSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { wireHooks } from '@hoodcloud/contracts/wire/wire-hooks';
import type { Component } from '../../upgrade/executor/action.ts';
import { type AttemptRecord, payloadOf } from '../../upgrade/record/attempt-record.ts';
import { type AttemptCommand, readPayload } from '../../upgrade/record/upgrade-request.ts';
import type { GoBack } from './rollback-plan.ts';

/** A manual rollback never expires: after any interruption, the agent resumes it at its next start. */
const NEVER = Date.UTC(9999, 0);

/**
 * Builds the request for a new attempt that restores the state from before another one. It runs the usual eight
 * actions, but takes the binary and configs from local backups, so it needs no network.
 */
export function rollbackOrder(
  component: Component,
  { record: undone, configs, hooks }: GoBack,
  now: number,
  data: Partial<Pick<UpgradePayload, 'checkpoint' | 'restoreData'>> = {},
): AttemptCommand {
  const { sourceVersion, targetVersion, linkPolicy, budgets } = payloadOf(undone);
  const payload = create(UpgradePayloadSchema, {
    attemptId: attemptIdOf(component.binaryName, now),
    operation: Operation.UPGRADE,
    upgradeId: 'rollback-by-hand',
    binaryName: component.binaryName,
    sourceVersion: targetVersion,
    targetVersion: sourceVersion,
    linkPolicy, // no release name, so the link returns to the path that has the earlier version
    artifact: {
      kind: component.runtime.artifactKind === 'image' ? ArtifactKind.IMAGE : ArtifactKind.FILE,
      checksum: undone.before.installedChecksum ?? '',
    },
    configFiles: configs.map(({ path, attemptId }) => ({ path, restoreAttemptId: attemptId })),
    hooks: wireHooks(hooks),
    undoesAttemptId: undone.attemptId,
    ...data,
    ...(budgets && { budgets }),
  });
  return {
    commandId: randomUUID(),
    deadlineAtMs: NEVER,
    request: readPayload(payload),
    payload: toJson(UpgradePayloadSchema, payload),
    component,
    undoes: undone.attemptId,
  };
}

/** The strictest policy of the upgrades that going back to before `undone` reverts. */
export function checkpointPolicySince(
  records: readonly AttemptRecord[],
  undone: AttemptRecord,
): CheckpointPolicy | undefined {
  const undoneBy = (record?: AttemptRecord): AttemptRecord | undefined =>
    record && records.find(({ attemptId }) => attemptId === payloadOf(record).undoesAttemptId);
  // A rollback migrates nothing, but the rollback of a rollback is the first upgrade again.
  const policyOf = (record?: AttemptRecord): CheckpointPolicy | undefined =>
    record &&
    (payloadOf(record).undoesAttemptId === '' ? payloadOf(record).checkpoint : policyOf(undoneBy(undoneBy(record))));
  const since = records.filter(
    ({ createdAtMs, outcome }) => createdAtMs >= undone.createdAtMs && outcome !== 'rolled_back',
  );
  return since.map(policyOf).find((policy) => policy?.damageStatedBy) ?? policyOf(undone);
}

/** Sorts by time, and never collides with an id from the control plane. */
function attemptIdOf(binaryName: string, now: number): string {
  return `by-hand.${binaryName}.${new Date(now).toISOString().replaceAll(/[-:]/g, '').replace('.', '-')}`;
}
