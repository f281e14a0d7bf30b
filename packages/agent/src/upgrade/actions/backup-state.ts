import { AgentError } from '../../errors/agent-error.ts';
import { type ActionParams, configPathsOf, type UpgradeAction } from '../executor/action.ts';
import { checkConfigs, checkEdits } from './check-configs.ts';
import { reportDrift } from './config-drift.ts';

/** Backs up the binary and configs, after checking that no local edits would be lost. */
export const backupState: UpgradeAction = {
  name: 'backup_state',
  timeoutMs: ({ budgets }) => budgets.backupMs,
  isAlreadyDone: ({ runtime, backupDir }) => runtime.isBackedUp(backupDir),
  check: async (params) => {
    const findings = await checkConfigs(params);
    await params.runtime.checkBackup?.(params.backupDir, configPathsOf(params));
    return findings;
  },
  execute: async (params) => {
    await checkBeforeBackup(params);
    await params.runtime.backupState(params.backupDir, configPathsOf(params), params.signal);
  },
  // The backup is kept for the operator to investigate (spec "Action Primitives").
  compensate: async () => undefined,
};

/** Runs the checks that precede a backup. @throws AgentError such as `config_drift` or `backup_gone` */
export async function checkBeforeBackup(params: ActionParams): Promise<void> {
  await reportDrift(params);
  await checkEdits(params);
  await refuseLostBackup(params);
}

/** The backups to restore from must exist before anything is stopped. */
async function refuseLostBackup({ runtime, configFiles }: ActionParams): Promise<void> {
  for (const { path, restoreFrom } of configFiles) {
    if (restoreFrom === undefined || (await runtime.isBackedUp(restoreFrom))) continue;
    throw new AgentError(
      'backup_gone',
      `${path} can't be restored: the backup ${restoreFrom} is missing or damaged; upgrade with the configs that you want instead`,
    );
  }
}
