import { hookPointOf, isDrainHook } from '@hoodcloud/domain/state/vendor-hook';
import type { ConfigValue, FileEdit } from '../../config-edits/formats/config-syntax.ts';
import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';
import { actionsWith } from '../actions/action-list.ts';
import { readDocument } from '../actions/edited-configs.ts';
import { startNode, stopNode } from '../actions/stop-and-start.ts';
import { paramsOfAttempt, type RunEnvironment } from '../attempt/attempt-run.ts';
import { beginAttempt } from '../attempt/begin-attempt.ts';
import { Draining } from '../attempt/draining.ts';
import type { Component, UpgradeAction } from '../executor/action.ts';
import type { AttemptFailure } from '../executor/attempt-progress.ts';
import { type Execution, UNRECORDED } from '../executor/executor.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import { type AttemptCommand, recordedRequest } from '../record/upgrade-request.ts';

/** One key of a config to change. */
interface KeyChange {
  readonly path: string;
  readonly edit: FileEdit;
  /** What the undo writes; undefined removes the key. */
  readonly previous: ConfigValue | undefined;
}

/** All that is needed to go on after a crash. It is not an attempt: the release stays, and nothing is backed up. */
export interface Restart extends KeyChange {
  readonly record: AttemptRecord;
}

/** @throws AgentError `host_unsettled` */
export async function beginRestart(
  environment: RunEnvironment,
  { component, payload, request }: Pick<AttemptCommand, 'component' | 'payload' | 'request'>,
  change: KeyChange,
): Promise<Restart> {
  const record = await beginAttempt({ component, payload, request }, environment);
  record.progress.installedChecksum = record.before.installedChecksum;
  return { ...change, record };
}

/**
 * Changes the key and restarts the node on its present release, after its drain and duty checks. A node that is down only
 * gets the key. If the restart fails, the key is reverted and the node is started again.
 * @param save writes `restart`, whose progress changes in place
 * @param due ends the waits for load balancers
 * @returns null on success
 */
export async function runRestart(
  environment: RunEnvironment,
  component: Component,
  restart: Restart,
  save: () => Promise<void>,
  due?: AbortSignal,
): Promise<AttemptFailure | null> {
  const { record } = restart;
  const request = recordedRequest(record);
  const hooks = request.hooks.filter((hook) => hook.at === 'duty' || isDrainHook(hook, request.hooks));
  const first = actionsWith(hooks).filter(({ name }) => hookPointOf(name) !== null);
  const isUp = record.before.wantedRunning && !record.before.crashed;
  const execution: Execution = {
    ...UNRECORDED,
    actions: isUp ? [...first, editAction(restart), stopNode, startNode] : [editAction(restart)],
    params: {
      ...(await paramsOfAttempt(environment, component, record, request)),
      purpose: 'halt_height',
      ifDown: 'refuse',
    },
    progress: record.progress,
    save,
    onSaveFailed: (error) => environment.log.error({ err: error }, 'the progress of a restart could not be written'),

    faultPoint: environment.faultPoint,
    now: environment.now,
  };
  const draining = new Draining(execution, { ...environment, hooks, due });
  if ((await draining.execute()) === 'completed' && isUp) await draining.tryPutBack();
  // The control plane restarts the next node as soon as this one has answered.
  await environment.rotation?.waitUntil('back', { signal: due, report: () => undefined });
  return record.progress.failure;
}

function editAction({ path, edit, previous }: KeyChange): UpgradeAction {
  const write = async (runtime: RuntimeAdapter, keys: FileEdit['keys']): Promise<void> => {
    const document = await readDocument(runtime, path, edit);
    const edited = document.edit(keys);
    if (edited !== document) await runtime.writeConfig(path, edited.content);
  };
  return {
    name: 'write_configs',
    timeoutMs: ({ budgets }) => budgets.configsMs,
    isAlreadyDone: async () => false,
    execute: ({ runtime }) => write(runtime, edit.keys),
    compensate: ({ runtime }) =>
      write(
        runtime,
        edit.keys.map((key) => ({ ...key, value: previous })),
      ),
  };
}
