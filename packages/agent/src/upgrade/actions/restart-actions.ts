import type { FileEdit } from '../../config-edits/formats/config-syntax.ts';
import type { RuntimeAdapter } from '../../runtime/contract/runtime-adapter.ts';
import type { BeforeState, UpgradeAction } from '../executor/action.ts';
import type { AttemptRecord, KeyChange } from '../record/attempt-record.ts';
import { readDocument } from './edited-configs.ts';

/** A node that is down only gets the key, which it reads at its next start. */
export function needsRestart({ mainPid, crashed, wantedRunning }: BeforeState): boolean {
  return wantedRunning && mainPid !== null && !crashed;
}

export function reachedStop({ progress }: AttemptRecord): boolean {
  return progress.steps.some(({ name }) => name === 'stop_node');
}

export function writeKey(record: AttemptRecord, { path, edit, previous, outlastsUndo }: KeyChange): UpgradeAction {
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
    compensate: async ({ runtime }) => {
      const keys = edit.keys.map((key) => ({ ...key, value: previous }));
      if (!(outlastsUndo && reachedStop(record))) await write(runtime, keys);
    },
  };
}
