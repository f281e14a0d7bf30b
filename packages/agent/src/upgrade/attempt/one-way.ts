import { oneWayCauseOf } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { mayUndoRunning } from '@hoodcloud/domain/health/undo-rule';
import { AgentError } from '../../errors/agent-error.ts';
import type { Component } from '../executor/action.ts';
import { type AttemptRecord, payloadOf } from '../record/attempt-record.ts';

/** Whether the attempt has come as far as the start of a release after which the old one cannot run. */
export async function oldVersionCannotRun(record: AttemptRecord, { checkpoints }: Component): Promise<boolean> {
  const isUpgrade = record.restart === undefined && record.undoes === undefined;
  if (!isUpgrade || !record.progress.steps.some(({ name }) => name === 'start_node')) return false;
  const cause = oneWayCauseOf(payloadOf(record));
  return !mayUndoRunning(cause, cause === 'data' && (await checkpoints?.obstacle(record.attemptId)) === null);
}

/** Whether an undo would stop a node that it cannot bring back. One whose status is unreadable may be running. */
export async function mustKeepRunning(record: AttemptRecord, component: Component): Promise<boolean> {
  if (!(await oldVersionCannotRun(record, component))) return false;
  return (await component.runtime.status().catch(() => null))?.runningChecksum !== null;
}

export function leftRunning(failure: string): AgentError {
  return new AgentError(
    'left_running',
    `${failure}; the new release was left running, because the old one cannot run after it`,
  );
}

/** @throws AgentError `left_running` if the undo that follows a lost record would end a node on the new release */
export async function requireUndoable(rebuilt: AttemptRecord, component: Component): Promise<void> {
  if (!(await mustKeepRunning(rebuilt, component))) return;
  if ((await component.runtime.status()).runningChecksum === rebuilt.before.installedChecksum) return;
  throw leftRunning('the record of this attempt was unreadable');
}

export async function alreadyConfirmed({ progress }: AttemptRecord, { runtime }: Component): Promise<AgentError> {
  const runs = (await runtime.status()).runningChecksum === progress.installedChecksum;
  const state = runs ? 'the node runs the new release untouched' : 'the new release is not running';
  return new AgentError('attempt_confirmed', `the upgrade had already been confirmed, so it was not undone; ${state}`);
}
