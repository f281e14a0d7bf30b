import { isAbsolute } from 'node:path';
import { type KeySetting, keySettingsIn } from '@hoodcloud/domain/guards/key-settings';
import { type Part, partsAt, type StartDefinition } from '../../runtime/contract/start-definition.ts';

export interface DefinedSetting extends KeySetting, Pick<Part, 'editedAtMs'> {}

/**
 * The key settings of a definition, and of the config files that it names.
 * @param home the home directory of the service's user
 */
export async function settingsOf(definition: StartDefinition, program: string, home = ''): Promise<DefinedSetting[]> {
  const { parts, hostPath } = definition;
  const context = [`HOME=${home}`, ...parts.map(({ text }) => text)].join('\n');
  const read = ({ text, editedAtMs }: Part): DefinedSetting[] =>
    keySettingsIn(text, program, context).map((setting) => ({ ...setting, editedAtMs }));
  const given = parts.flatMap(read);
  const named = given.filter(({ kind, value }) => kind === 'config' && isAbsolute(value));
  const configs = await partsAt(named.flatMap(({ value }) => hostPath(value) ?? []));
  // A process does not show what it has read from these, so they are believed.
  return [...given, ...configs.flatMap(({ text }) => read({ text, editedAtMs: 0 }))];
}
