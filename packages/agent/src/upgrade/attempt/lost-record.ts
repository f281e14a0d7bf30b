import { fromJson } from '@bufbuild/protobuf';
import { UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { readBackupManifest } from '../../runtime/backup/backup-manifest.ts';
import { isMeantToRun } from '../../runtime/contract/runtime-adapter.ts';
import { undoableActions } from '../actions/action-list.ts';
import { withCheckpoint } from '../actions/checkpoint-actions.ts';
import type { Component } from '../executor/component.ts';
import { type AttemptRecord, goBackFromHere, newRecord } from '../record/attempt-record.ts';
import { readPayload } from '../record/upgrade-request.ts';
import { backupDirOf } from './attempt-run.ts';

/**
 * Rebuilds the record of an attempt that has a backup but whose record was quarantined as unreadable. Its progress is
 * unknown, and starting over could back up a half-upgraded host, so it is undone with every step in doubt.
 * @returns a record that can only be undone; null if the attempt never started on this host
 */
export async function rebuildLostRecord(
  component: Component,
  attemptId: string,
  payload: AttemptRecord['payload'],
  now: number,
): Promise<AttemptRecord | null> {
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
  const actions = withCheckpoint(undoableActions(request.hooks), component, record, request);
  record.progress.steps = actions.map(({ name }) => ({
    name,
    state: 'intended',
    startedAtMs: now,
    durationMs: 0,
    errorMessage: null,
  }));
  return record;
}
