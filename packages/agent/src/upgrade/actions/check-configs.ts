import { type ConfigPreview, MAX_COMPARED_BYTES, previewOf } from '../../config-edits/config-preview.ts';
import type { ActionParams, Findings } from '../executor/action.ts';
import { type Drift, findDrifts, refuseDrifts } from './config-drift.ts';
import { plannedEdit, requireHaltKey } from './edited-configs.ts';

/**
 * The changes that only the host can show, because they start from its files. Writes nothing.
 * @throws AgentError if `write_configs` would fail, or would lose local edits against the drift policy
 */
export async function checkConfigs(params: ActionParams): Promise<Findings> {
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
export async function checkEdits({ runtime, configFiles, artifact }: ActionParams): Promise<ConfigPreview[]> {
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
