import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import type { ConfigKeys } from '../record/attempt-record.ts';
import { CONFIG_JOURNAL, editsToRevert, revertEdits, writeEdits, writeKeys } from './edited-configs.ts';
import { ensureStopped } from './stop-conditions.ts';

/**
 * Writes the configs that the control plane rendered, edits them by key, or restores them from an earlier attempt's
 * backup. It also updates the service's definition, such as its Compose file.
 */
export const writeConfigs: UpgradeAction = {
  name: 'write_configs',
  timeoutMs: ({ budgets }) => budgets.configsMs,
  leavesNothingInDoubt: ({ configFiles, runtime }) => configFiles.length === 0 && runtime.definition === undefined,
  isAlreadyDone: async (params) => {
    const { runtime, artifact, backupDir } = params;
    return (
      (await unwritten(params)).length === 0 && ((await runtime.definition?.isWritten(artifact, backupDir)) ?? true)
    );
  },
  execute: async (params) => {
    const { runtime, artifact, backupDir, signal } = params;
    await ensureStopped(params);
    await writeEdits(params);
    for (const file of await unwritten(params)) {
      signal.throwIfAborted();
      const { path, content, restoreFrom, edit } = file;
      if (restoreFrom !== undefined) {
        const edits = await editsToRevert(params, file);
        if (edits.length > 0) await revertEdits(runtime, edits, restoreFrom);
        else await params.runtime.restoreConfig(restoreFrom, path);
      } else if (edit === undefined) await runtime.writeConfig(path, content);
    }
    await runtime.definition?.write(artifact, backupDir, signal);
  },
  // Restores every file, because after a failure or crash it is unknown which ones were written.
  compensate: async ({ runtime, artifact, backupDir, configFiles, signal, noteUndo }) => {
    for (const note of (await runtime.definition?.restore(artifact, backupDir, signal)) ?? []) noteUndo?.(note);
    for (const { path, edit } of configFiles) if (edit === undefined) await runtime.restoreConfig(backupDir, path);
    for (const change of (await CONFIG_JOURNAL.read(backupDir))?.changes ?? [])
      await revertEdits(runtime, [change], backupDir);
    await CONFIG_JOURNAL.remove(backupDir);
  },
};

/** Sets keys in a file that the step restores. Its undo puts that whole file back. */
export function writeConfigsThen(keys: ConfigKeys | undefined): UpgradeAction {
  if (keys === undefined) return writeConfigs;
  return {
    ...writeConfigs,
    execute: async (params) => {
      await writeConfigs.execute(params);
      await writeKeys(params.runtime, keys.path, keys.edit);
    },
  };
}

async function unwritten({ runtime, configFiles }: ActionParams): Promise<ActionParams['configFiles']> {
  // A restore is always repeated, because only the backup knows whether the file existed. So is an edit: even one that
  // changes nothing is recorded, so that a rollback leaves the file alone.
  const written = await Promise.all(
    configFiles.map(({ path, checksum, restoreFrom, edit }) =>
      restoreFrom === undefined && edit === undefined ? runtime.isConfigWritten(path, checksum) : false,
    ),
  );
  return configFiles.filter((_, index) => !written[index]);
}

/** Makes the runtime read changed definitions. */
export const reloadDaemon: UpgradeAction = {
  name: 'reload_daemon',
  timeoutMs: ({ budgets }) => budgets.reloadMs,
  // safe to repeat
  isAlreadyDone: async () => false,
  leavesNothingInDoubt: () => true,
  execute: ({ runtime, signal }) => runtime.reloadDaemon(signal),
  // A reload here would read the new files, because they are restored later in the undo. The undo of stop_node reloads
  // once everything is restored.
  compensate: async () => undefined,
};
