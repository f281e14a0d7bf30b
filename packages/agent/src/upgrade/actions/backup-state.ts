import { applies } from '@hoodcloud/domain/guards/guard-table';
import { type ConfigPreview, MAX_COMPARED_BYTES, previewOf } from '../../config-edits/config-preview.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { type ActionParams, configPathsOf, type Findings, type UpgradeAction } from '../executor/action.ts';
import { type Drift, findDrifts, refuseDrifts, reportDrift } from './config-drift.ts';
import { plannedEdit, requireHaltKey } from './edited-configs.ts';
import { checkRunsInstalled } from './replaced-binary.ts';

/** Backs up the binary and configs, after checking that no local edits would be lost. */
export const backupState: UpgradeAction = {
  name: 'backup_state',
  timeoutMs: ({ budgets }) => budgets.backupMs,
  isAlreadyDone: ({ runtime, backupDir }) => runtime.isBackedUp(backupDir),
  check: async (params) => {
    const notes = await checkRunsInstalled(params);
    const findings = await checkConfigs(params);
    await refuseLostBackup(params);
    await params.runtime.checkBackup?.(params.backupDir, configPathsOf(params));
    return { ...findings, notes: [...notes, ...(findings.notes ?? [])] };
  },
  execute: async (params) => {
    await checkBeforeBackup(params);
    await params.runtime.backupState(params.backupDir, configPathsOf(params), params.signal, params.artifact);
  },
  // The backup is kept for the operator to investigate (spec "Action Primitives").
  compensate: async () => undefined,
};

/** Runs the checks that precede a backup. @throws AgentError such as `config_drift` or `backup_gone` */
export async function checkBeforeBackup(params: ActionParams): Promise<void> {
  if (applies('running_release', params.purpose)) await checkRunsInstalled(params);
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

/**
 * The changes that only the host can show, because they start from its files. Writes nothing.
 * @throws AgentError if `write_configs` would fail, or would lose local edits against the drift policy
 */
async function checkConfigs(params: ActionParams): Promise<Findings> {
  const drifts = await findDrifts(params);
  refuseDrifts(drifts);
  const firstWrites = drifts.filter(({ firstWrite }) => firstWrite).map((drift) => previewFirstWrite(params, drift));
  const previews = [
    ...(await Promise.all(firstWrites)),
    ...(await previewHaltHeight(params)),
    ...(await checkEdits(params)),
  ];
  return {
    notes: previews.flatMap(({ note }) => note ?? []),
    configs: previews.filter(({ changed }) => changed).map(({ path, diff }) => ({ path, diff: diffText(path, diff) })),
  };
}

/** Checks that the edits by key and the service's definition can be written. */
async function checkEdits({ runtime, configFiles, artifact }: ActionParams): Promise<ConfigPreview[]> {
  const previews: ConfigPreview[] = [];
  for (const { path, edit } of configFiles) {
    if (edit !== undefined) previews.push(previewOf(await plannedEdit(runtime, path, edit)));
  }
  return [...previews, ...((await runtime.definition?.preview(artifact)) ?? [])];
}

async function previewHaltHeight({ runtime, configFiles }: ActionParams): Promise<ConfigPreview[]> {
  const { path, edit } = configFiles.find((file) => file.edit?.haltHeight) ?? {};
  if (path === undefined || edit?.haltHeight === undefined) return [];
  const setting = { format: edit.format, keys: edit.haltHeight };
  await requireHaltKey(runtime, path, setting);
  return [previewOf(await plannedEdit(runtime, path, setting))];
}

function diffText(path: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : [`--- ${path}\tnow`, `+++ ${path}\tplanned`, ...lines, ''].join('\n');
}

async function previewFirstWrite(
  { runtime, configFiles }: ActionParams,
  { path, index }: Drift,
): Promise<ConfigPreview> {
  const before = await runtime.readConfig(path, MAX_COMPARED_BYTES);
  const { diff = [] } = before ? previewOf({ path, before, after: configFiles[index]?.content ?? null }) : {};
  const note = `${path} was not written by an upgrade and will be replaced; "drift: fail" in the manifest prevents that`;
  return { path, changed: true, diff, note };
}
