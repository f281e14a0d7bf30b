import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { namesInFolder } from '../../host/read-if-there.ts';
import { type Part, partsAt, type StartDefinition } from '../contract/start-definition.ts';
import type { Systemctl } from './systemctl.ts';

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
