import { existsSync } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { basename, isAbsolute, join } from 'node:path';
import { type KeySetting, keySettingsIn } from '@hoodcloud/domain/guards/key-settings';
import { namesInFolder } from '../../host/read-if-there.ts';
import { isWithin } from '../../host/resolve-links.ts';
import { wordsOf } from '../../runtime/docker/api/command-line.ts';
import type { DockerApi } from '../../runtime/docker/api/docker-api.ts';
import type { Systemctl } from '../../runtime/systemd/systemctl.ts';
import { readSmall } from '../cometbft/node-config.ts';

interface Part {
  readonly text: string;
  /** A process that began before this may have been started from another text. */
  readonly editedAtMs: number;
}

/** What the next start of a service takes its arguments and variables from. */
export interface StartDefinition {
  readonly parts: readonly Part[];
  /** The agent's path for one of the service's; null if it has none that outlasts the process. */
  readonly hostPath: (path: string) => string | null;
}

export interface DefinedSetting extends KeySetting, Pick<Part, 'editedAtMs'> {}

export function commandDefinition(words: readonly string[]): StartDefinition {
  return { parts: [{ text: commandText(words), editedAtMs: 0 }], hostPath: (path) => path };
}

function commandText(words: readonly string[]): string {
  return words.map((word) => word.replace(/^([\w.-]+=)?(\/(?!.* -).* .*)$/, '$1"$2"')).join(' ');
}

/** An upgrade copies the container, so an edited Compose file has no effect on it. Null if there is no container. */
export async function containerDefinition(engine: DockerApi, name: string): Promise<StartDefinition | null> {
  const container = await engine.container(name);
  if (container === null) return null;
  const mounts = container.Mounts.toSorted((a, b) => b.Destination.length - a.Destination.length);
  const hostPath = (path: string): string | null => {
    const mount = mounts.find(({ Destination }) => isWithin(Destination, path));
    return mount ? join(mount.Source, path.slice(mount.Destination.length)) : null;
  };
  return { ...commandDefinition(wordsOf(container.Config.Cmd)), hostPath };
}

/** From the files, because an upgrade makes systemd read them again. */
export async function unitDefinition(
  systemctl: Systemctl,
  unit: string,
  installPath: string,
): Promise<StartDefinition> {
  const { files, needsReload } = await systemctl.show(unit);
  const [fragment = '', ...loaded] = files;
  const dropIns = new Map(loaded.map((path) => [basename(path), path]));
  const name = unit.endsWith('.service') ? unit : `${unit}.service`;
  for (const folder of systemctl.scope.unitFolders.map((one) => join(one, `${name}.d`)).filter(existsSync)) {
    for (const file of await namesInFolder(folder)) {
      if (file.endsWith('.conf') && !dropIns.has(file)) dropIns.set(file, join(folder, file));
    }
  }
  const ordered = [...dropIns.keys()].sort().flatMap((file) => dropIns.get(file) ?? []);
  return definitionInUnitFiles([fragment, ...ordered], needsReload, installPath);
}

/** @param files the unit and its drop-ins, in the order in which they apply */
export async function definitionInUnitFiles(
  files: readonly string[],
  needsReload: boolean,
  installPath: string,
): Promise<StartDefinition> {
  const lines: Record<string, Part[]> = { Environment: [], EnvironmentFile: [], ExecStart: [] };
  for (const file of await partsAt(files)) {
    const joined = file.text.replace(/^[ \t]*[#;].*\r?\n/gm, '').replace(/\\\r?\n/g, ' ');
    const editedAtMs = needsReload ? Number.POSITIVE_INFINITY : file.editedAtMs;
    for (const [, name = '', text = ''] of joined.matchAll(/^[ \t]*(Environment(?:File)?|ExecStart)[ \t]*=(.*)/gm)) {
      lines[name] = text.trim() === '' ? [] : [...(lines[name] ?? []), { text: text.trim(), editedAtMs }];
    }
  }
  const { Environment = [], EnvironmentFile = [], ExecStart = [] } = lines;
  const variables = await partsAt(EnvironmentFile.map(({ text }) => text.replace(/^-/, '')));
  const scripts = await scriptsOf(ExecStart[0]?.text ?? '', installPath);
  return { parts: [...Environment, ...variables, ...ExecStart, ...scripts], hostPath: (path) => path };
}

/** The operator's start script, and the files that it sources. A release's own launcher changes with each version. */
async function scriptsOf(command: string, installPath: string): Promise<Part[]> {
  const [, shell, path] = /^[-+!:]*(\S*\/(?:env +)?(?:ba|da|z)?sh +(?:-\w+ +)*)?["']?(\/[^\s"';]+)/.exec(command) ?? [];
  if (path === undefined || path === installPath) return [];
  const [real, installed] = await Promise.all([path, installPath].map((one) => realpath(one).catch(() => one)));
  const [script] = real === installed ? [] : await partsAt([path]);
  if (script === undefined || script.text.includes('\0') || !(shell || script.text.startsWith('#!'))) return [];
  return [...(await partsAt(script.text.match(/(?<=^[ \t]*(?:source|\.) +["']?)\/[^\s"';]+/gm) ?? [])), script];
}

async function partsAt(paths: readonly string[]): Promise<Part[]> {
  const parts = paths.map(async (path) => {
    const [bytes, file] = await Promise.all([readSmall(path), stat(path).catch(() => null)]);
    return bytes && file ? [{ text: bytes.toString(), editedAtMs: file.ctimeMs }] : [];
  });
  return (await Promise.all(parts)).flat();
}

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
