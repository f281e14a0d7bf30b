import { dirname, join } from 'node:path';
import { fromJson, type JsonValue } from '@bufbuild/protobuf';
import { UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { type KeyPath, keyText } from '@hoodcloud/domain/config/config-key';
import { phaseOfStep } from '@hoodcloud/domain/state/upgrade-phase';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import type { ConfigValue, FileEdit } from '../../config-edits/formats/config-syntax.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { attributesOf, removeDurably } from '../../host/atomic-file.ts';
import { makeListable } from '../../host/listable-directory.ts';
import { ageMs } from '../../host/process-table.ts';
import { readJsonIfIntact, writeJson } from '../../host/record-file.ts';
import { backupHomeOf, backupRoot } from '../../runtime/backup/backup-manifest.ts';
import { readDocument, requireHaltKey } from '../actions/edited-configs.ts';
import type { RunEnvironment } from '../attempt/attempt-run.ts';
import type { Component } from '../executor/action.ts';
import { mayHaveHalted } from '../fork/halt-notice.ts';
import { readConfigEdit } from '../record/read-config-edits.ts';
import type { AttemptCommand } from '../record/upgrade-request.ts';
import { beginRestart, type Restart, runRestart } from './restart-with-edit.ts';

type Command = Pick<AttemptCommand, 'component' | 'payload' | 'request'> & { readonly due?: AbortSignal };

/** The halt height that the agent last set for a component. It outlives the staged upgrade, which a renewal replaces. */
interface HaltRecord {
  readonly attemptId: string;
  readonly height: number;
  /** What a cancel writes; absent if the key is removed. */
  readonly cleared?: ConfigValue | undefined;
  /** Present until the node runs with the new value, or with the old one again. */
  readonly open?: { readonly sets: boolean; readonly restart: Restart };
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
 * @throws AgentError `config_edit_refused`, or the reason why the restart failed; the earlier value is back then
 */
export async function setHaltHeight(environment: RunEnvironment, command: Command): Promise<void> {
  const { component, payload, request } = command;
  const setting = settingOf(payload);
  if (setting === null || fromJson(UpgradePayloadSchema, payload).activation === undefined) return;
  const { path, key, height } = setting;
  await requireHaltKey(component.runtime, path, setting.edit);
  const value = await currentValue(component, setting);
  const earlier = await readRecord(component);
  const isOurs = earlier !== null && Number(value) === earlier.height;
  const isSet = Number(value) === height;
  if (!isOurs && !isSet && Number(value ?? 0) !== 0) {
    const why = 'it holds another height; set it to 0 first';
    throw new AgentError('config_edit_refused', `${keyText(key)} cannot be set in ${path}: ${why}`);
  }
  const record = { attemptId: request.attemptId, height, cleared: isOurs ? earlier.cleared : isSet ? 0 : value };
  if (isSet && (isOurs || (await startedAfter(component, path)))) return writeRecord(component, record);
  const restart = await beginRestart(environment, command, { path, edit: setting.edit, previous: value });
  await finish(environment, component, { ...record, open: { sets: true, restart } }, command.due);
}

/**
 * Clears the halt height that was set for this attempt, and restarts the node. A node that has already halted keeps it,
 * because its old binary would apply the blocks of the fork.
 */
export async function clearHaltHeight(environment: RunEnvironment, command: Command): Promise<void> {
  const { component, payload, request } = command;
  const [setting, record] = [settingOf(payload), await readRecord(component)];
  if (setting === null || record?.attemptId !== request.attemptId) return;
  const { path, key, height } = setting;
  if (await mayHaveHalted(component, height)) {
    return environment.log.warn({ path, height }, 'the node has halted, so its halt height stays set');
  }
  if (Number(await currentValue(component, setting)) !== height) return removeDurably(recordPath(component)); // the operator has changed it since
  const edit = { ...setting.edit, keys: [{ path: key, value: record.cleared }] };
  // Even a failed restart must not bring the height back.
  const restart = await beginRestart(environment, command, { path, edit, previous: record.cleared });
  await finish(environment, component, { ...record, open: { sets: false, restart } });
}

/** Finishes a restart that a crash of the agent interrupted, so that the node does not stay down. */
export async function resumeHaltHeight(environment: RunEnvironment, component: Component): Promise<void> {
  const record = await readRecord(component);
  if (record !== null) await finish(environment, component, record);
}

async function finish(
  environment: RunEnvironment,
  component: Component,
  record: HaltRecord,
  due?: AbortSignal,
): Promise<void> {
  const { open, ...settled } = record;
  if (open === undefined) return;
  const failure = await runRestart(environment, component, open.restart, () => writeRecord(component, record), due);
  const wasOnDuty = hookPointOf(failure?.action ?? '') === 'duty';
  const isUntouched = phaseOfStep(failure?.action ?? '') === 'PREPARING';
  const isSet = open.sets ? failure === null : isUntouched;
  await (isSet ? writeRecord(component, settled) : removeDurably(recordPath(component)));
  if (failure === null) return;
  const message = `the halt height could not be ${open.sets ? 'set' : 'cleared'}: ${failure.message}`;
  // Any other failure is permanent, or the node would be restarted again every minute.
  throw new AgentError(wasOnDuty ? 'still_on_duty' : isUntouched ? 'hook_failed' : 'config_edit_refused', message);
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
