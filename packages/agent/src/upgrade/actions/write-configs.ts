import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import { ensureStopped } from './ensure-stopped.ts';

/** Writes the configs that the control plane rendered, or restores them from an earlier attempt's backup. */
export const writeConfigs: UpgradeAction = {
  name: 'write_configs',
  timeoutMs: ({ budgets }) => budgets.configsMs,
  leavesNothingInDoubt: ({ configFiles }) => configFiles.length === 0,
  isAlreadyDone: async (params) => (await unwritten(params)).length === 0,
  execute: async (params) => {
    await ensureStopped(params);
    for (const { path, content, restoreFrom } of await unwritten(params)) {
      params.signal.throwIfAborted();
      if (restoreFrom !== undefined) await params.runtime.restoreConfig(restoreFrom, path);
      else await params.runtime.writeConfig(path, content);
    }
  },
  // Restores every file, because after a failure or crash it is unknown which ones were written.
  compensate: async ({ runtime, backupDir, configFiles }) => {
    for (const { path } of configFiles) await runtime.restoreConfig(backupDir, path);
  },
};

async function unwritten({ runtime, configFiles }: ActionParams): Promise<ActionParams['configFiles']> {
  // A restore is always repeated, because only the backup knows whether the file existed.
  const written = await Promise.all(
    configFiles.map(({ path, checksum, restoreFrom }) =>
      restoreFrom === undefined ? runtime.isConfigWritten(path, checksum) : false,
    ),
  );
  return configFiles.filter((_, index) => !written[index]);
}
