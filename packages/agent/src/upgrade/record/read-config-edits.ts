import type { ConfigEdit, UpgradePayload } from '@hoodcloud/contracts/wire/agent-v1';
import { MAX_CONFIG_FILES } from '@hoodcloud/contracts/wire/message-limits';
import { CONFIG_FORMATS, isKeyWithin, parseKey } from '@hoodcloud/domain/config/config-key';
import type { FileEdit, KeyEdit } from '../../config-edits/formats/config-syntax.ts';
import { checksumOf } from '../../host/file-hash.ts';
import type { DefinitionChange } from '../../runtime/contract/service-definition.ts';
import type { ConfigFileToWrite } from '../executor/action.ts';
import { invalidPayload } from './invalid-payload.ts';

/** A config file that a command edits by key. It has no content of its own. */
type EditedConfig = ConfigFileToWrite & { readonly edit: FileEdit; readonly restoreAttemptId: null };

/**
 * The files that an upgrade edits by key. That includes clearing a fork's halt height, or the new binary would halt too.
 * @throws AgentError `invalid_payload` that names the field
 */
export function readConfigEdits({ configEdits, configFiles, haltConfig }: UpgradePayload): EditedConfig[] {
  const files = configEdits.map((file, index) => readConfigEdit(file, `config_edits[${index}]`));
  const all = haltConfig === undefined ? files : withHaltCleared(files, readConfigEdit(haltConfig, 'halt_config'));
  const paths = [...configFiles, ...all].map(({ path }) => path);
  const twice = all.find(({ path }) => paths.indexOf(path) !== paths.lastIndexOf(path));
  if (twice !== undefined) throw invalidPayload('config_edits', `${twice.path} is listed twice`);
  if (paths.length > MAX_CONFIG_FILES)
    throw invalidPayload('config_edits', `${paths.length} files exceed the limit of ${MAX_CONFIG_FILES}`);
  return all;
}

/** @throws AgentError `invalid_payload` that names the field */
export function readConfigEdit(
  { path, format: given, keys, lastWrittenChecksum }: ConfigEdit,
  field: string,
): EditedConfig {
  const format = CONFIG_FORMATS.find((known) => known === given);
  if (format === undefined)
    throw invalidPayload(`${field}.format`, `"${given.slice(0, 80)}" is not supported by this agent`);
  const edits = keys.map(({ key, valueJson, typedJson }, index): KeyEdit => {
    const keyPath = parseKey(key);
    if (keyPath === null) throw invalidPayload(`${field}.keys[${index}].key`, `"${key.slice(0, 80)}" is not a key`);
    try {
      const value = valueJson === '' ? undefined : JSON.parse(valueJson);
      return { path: keyPath, value, ...(typedJson && { typed: JSON.parse(typedJson) }) };
    } catch {
      throw invalidPayload(`${field}.keys[${index}].value_json`, 'it is not JSON');
    }
  });
  return {
    path,
    edit: { format, keys: edits },
    content: new Uint8Array(),
    checksum: checksumOf(''),
    lastWrittenChecksum: lastWrittenChecksum || null,
    restoreAttemptId: null,
  };
}

/** @throws AgentError `invalid_payload` that names the field */
export function readDefinitionChange({
  containerArgs,
  targetVersion,
  undoesAttemptId,
}: UpgradePayload): DefinitionChange {
  if (/^\.|[/\0]/.test(undoesAttemptId)) throw invalidPayload('undoes_attempt_id', "it isn't a safe directory name");
  const change = { version: targetVersion, undoesAttemptId: undoesAttemptId || null };
  if (containerArgs === undefined) return { ...change, args: null };
  const { replace, args, set, remove } = containerArgs;
  const flags = set.map(({ name, value = null }) => ({ name, value }));
  return { ...change, args: replace ? { replace: args } : { set: flags, remove } };
}

function withHaltCleared(files: readonly EditedConfig[], halt: EditedConfig): EditedConfig[] {
  const cleared = halt.edit.keys.map(({ path }) => ({ path, value: 0 }));
  const others = files.find(({ path }) => path === halt.path)?.edit.keys ?? [];
  const keys = [...others.filter((key) => !cleared.some(({ path }) => isKeyWithin(key.path, path))), ...cleared];
  return [
    ...files.filter(({ path }) => path !== halt.path),
    { ...halt, edit: { ...halt.edit, keys, haltHeight: halt.edit.keys } },
  ];
}
