import type { BeforeState, Component, UpgradeAction } from '../executor/action.ts';
import { mayHaveHalted } from '../fork/halt-notice.ts';
import type { AttemptRecord, KeyChange } from '../record/attempt-record.ts';
import { writeKeys } from './edited-configs.ts';

/** A node that is down only gets the key, which it reads at its next start. */
export function needsRestart({ mainPid, crashed, wantedRunning }: BeforeState): boolean {
  return wantedRunning && mainPid !== null && !crashed;
}

export function reachedStop({ progress }: AttemptRecord): boolean {
  return progress.steps.some(({ name }) => name === 'stop_node');
}

/** Whether the node has halted at the height that this restart has set. Without it, the old binary would pass the fork. */
async function hasHaltedOnKey({ restart, progress }: AttemptRecord, component: Component): Promise<boolean> {
  const height = typeof restart === 'object' ? Number(restart.edit.keys[0]?.value) : 0;
  const isWritten = progress.steps.some(({ name }) => name === 'write_configs');
  return height > 0 && isWritten && mayHaveHalted(component, height);
}

/** Whether a restart that seems to have failed has done its work. A node that is still held needs the undo's start. */
export async function endedInHalt(record: AttemptRecord, component: Component): Promise<boolean> {
  if (!(await hasHaltedOnKey(record, component))) return false;
  return (await component.runtime.status().catch(() => null))?.held === false;
}

export function writeKey(
  record: AttemptRecord,
  component: Component,
  { path, edit, previous, outlastsUndo }: KeyChange,
): UpgradeAction {
  return {
    name: 'write_configs',
    timeoutMs: ({ budgets }) => budgets.configsMs,
    isAlreadyDone: async () => false,
    execute: ({ runtime }) => writeKeys(runtime, path, edit),
    compensate: async ({ runtime }) => {
      const keys = edit.keys.map((key) => ({ ...key, value: previous }));
      const stays = (outlastsUndo && reachedStop(record)) || (await hasHaltedOnKey(record, component));
      if (!stays) await writeKeys(runtime, path, { ...edit, keys });
    },
  };
}
