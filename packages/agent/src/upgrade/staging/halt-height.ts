import { dirname, join } from 'node:path';
import { fromJson, type JsonValue } from '@bufbuild/protobuf';
import { UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { isPermanentError } from '@hoodcloud/domain/attempt/failure-class';
import { type KeyPath, keyText } from '@hoodcloud/domain/config/config-key';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import type { ConfigValue, FileEdit } from '../../config-edits/formats/config-syntax.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { attributesOf, removeDurably } from '../../host/atomic-file.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { ageMs } from '../../host/process-table.ts';
import { readJsonIfIntact, writeJson } from '../../host/record-file.ts';
import { backupHomeOf, backupRoot } from '../../runtime/backup/backup-manifest.ts';
import { readDocument, requireHaltKey } from '../actions/edited-configs.ts';
import { reachedStop } from '../actions/restart-actions.ts';
import type { RunEnvironment } from '../attempt/attempt-run.ts';
import { asRestart, type Restart, restartNode } from '../attempt/restart.ts';
import type { Component } from '../executor/action.ts';
import { mayHaveHalted } from '../fork/halt-notice.ts';
import { readStoredHeight } from '../fork/recalled-heights.ts';
import type { AttemptRecord, KeyChange } from '../record/attempt-record.ts';
import { readConfigEdit } from '../record/read-config-edits.ts';

/** The halt height that the agent last set for a component. It outlives the staged upgrade, which a renewal replaces. */
interface HaltRecord {
  readonly attemptId: string;
  readonly height: number;
  /** What a cancel writes; absent if the key is removed. */
  readonly cleared?: ConfigValue | undefined;
  /** The agent's earlier height, which is still in the config if the restart has failed. */
  readonly replaces?: number;
  /** Only 0.3.0 writes it: a restart that has not ended. */
  readonly open?: { readonly restart: KeyChange & { readonly record: AttemptRecord } };
}

interface HaltSetting {
  readonly path: string;
  readonly edit: FileEdit;
  readonly key: KeyPath;
  readonly height: number;
}

/**
 * Sets the fork's halt height when the node is armed, and restarts the node, which reads it only at its start. Arming
 * again does not restart it. Disarming keeps the height: if the fork happens, the old binary must not run past it.
 * @throws AgentError `config_edit_refused`, or the reason why the restart failed; the earlier value is back then,
 *   unless the node has halted at the height
 */
export async function setHaltHeight(environment: RunEnvironment, command: Restart): Promise<void> {
  const { component, payload, request } = command;
  const setting = settingOf(payload);
  if (setting === null || fromJson(UpgradePayloadSchema, payload).activation === undefined) return;
  const { path, key, height } = setting;
  await requireHaltKey(component.runtime, path, setting.edit);
  const value = await currentValue(component, setting);
  const earlier = await readRecord(component);
  const isOurs = earlier !== null && isOwnValue(value, earlier);
  const isSet = Number(value) === height;
  if (!isOurs && !isSet && Number(value ?? 0) !== 0) {
    const why = 'it holds another height; set it to 0 first';
    throw new AgentError('config_edit_refused', `${keyText(key)} cannot be set in ${path}: ${why}`);
  }
  const record = { attemptId: request.attemptId, height, cleared: isOurs ? earlier.cleared : isSet ? 0 : value };
  if (isSet && (isOurs || (await startedAfter(component, path)))) return writeRecord(component, record);
  // A node that is past the height would only crash on it, and is swapped at once anyway.
  if (((await readStoredHeight(component.dataDir)) ?? 0) > height) return;
  // A value that the operator wrote becomes the agent's only once the node has read it.
  if (!isSet) await writeRecord(component, { ...record, ...(isOurs && { replaces: Number(value) }) });
  await restart(environment, command, 'set', { path, edit: setting.edit, previous: value }).catch(
    async (error: unknown) => {
      await (isOurs ? writeRecord(component, earlier) : removeDurably(recordPath(component)));
      throw error;
    },
  );
  await writeRecord(component, record);
}

/**
 * Clears the halt height that was set for this attempt, and restarts the node. A node that has already halted keeps it,
 * because its old binary would apply the blocks of the fork.
 */
export async function clearHaltHeight(environment: RunEnvironment, command: Restart): Promise<void> {
  const { component, payload, request } = command;
  const [setting, record] = [settingOf(payload), await readRecord(component)];
  if (setting === null || record?.attemptId !== request.attemptId) return;
  const { path, key, height } = setting;
  if (await mayHaveHalted(component, height)) {
    return environment.log.warn({ path, height }, 'the node has halted, so its halt height stays set');
  }
  const previous = await currentValue(component, setting);
  const edit = { ...setting.edit, keys: [{ path: key, value: record.cleared }] };
  // Even a failed start must not bring the height back.
  if (isOwnValue(previous, record))
    await restart(environment, command, 'cleared', { path, edit, previous, outlastsUndo: true });
  await removeDurably(recordPath(component));
}

/** Turns a restart that 0.3.0 left half done into an open attempt, which is resumed like any other. Never rejects. */
export async function adoptOpenRestart({ store, log }: RunEnvironment, component: Component): Promise<void> {
  try {
    const found = await readRecord(component);
    if (found?.open === undefined) return;
    const { open, ...settled } = found;
    const { record, ...change } = open.restart;
    await store.save(asRestart(record, change));
    await writeRecord(component, settled);
  } catch (error) {
    log.error({ err: error, component: component.binaryName }, 'a restart could not be resumed');
  }
}

async function restart(
  environment: RunEnvironment,
  command: Restart,
  goal: 'set' | 'cleared',
  change: KeyChange,
): Promise<void> {
  const record = await restartNode(environment, command, change);
  // Near the height, the control plane may restart the next node as soon as this one has answered.
  await environment.rotation?.returned({ signal: command.due, report: () => undefined });
  const { failure } = record.progress;
  if (failure === null) return;
  const untouched = hookPointOf(failure.action ?? '') === 'duty' ? 'still_on_duty' : 'hook_failed';
  // After a stop the failure is permanent, or the node would be restarted again every minute.
  const code = reachedStop(record) || isPermanentError(failure.code) ? 'config_edit_refused' : untouched;
  throw new AgentError(code, `the halt height could not be ${goal}: ${failure.message}`);
}

function isOwnValue(value: ConfigValue | undefined, { height, replaces }: HaltRecord): boolean {
  return Number(value) === height || Number(value) === replaces;
}

function settingOf(payload: JsonValue): HaltSetting | null {
  const { haltConfig } = fromJson(UpgradePayloadSchema, payload);
  if (haltConfig === undefined) return null;
  const { path, edit } = readConfigEdit(haltConfig, 'halt_config');
  const [first] = edit.keys;
  return first === undefined ? null : { path, edit, key: first.path, height: Number(first.value) };
}

async function currentValue(
  { runtime }: Component,
  { path, edit, key }: HaltSetting,
): Promise<ConfigValue | undefined> {
  return (await readDocument(runtime, path, edit)).get(key);
}

/** Whether the running node has read the file as it is now. */
async function startedAfter({ runtime }: Component, path: string): Promise<boolean> {
  const [{ mainPid: pid, mainPidStartedAt: startedAt }, file] = await Promise.all([
    runtime.status(),
    attributesOf(path),
  ]);
  return (
    pid !== null && startedAt !== null && file !== null && Date.now() - (await ageMs({ pid, startedAt })) > file.mtimeMs
  );
}

function recordPath(component: Component): string {
  return join(backupRoot(backupHomeOf(component)), `halt-height.${encodeURIComponent(component.binaryName)}.json`);
}

async function readRecord(component: Component): Promise<HaltRecord | null> {
  return readJsonIfIntact(recordPath(component)); // if it is damaged, the value in the config counts as the operator's
}

async function writeRecord(component: Component, record: HaltRecord): Promise<void> {
  const path = recordPath(component);
  await makeListable(dirname(path));
  await writeJson(path, record);
}
