import { join, relative } from 'node:path';
import { PRESETS } from '@hoodcloud/contracts/presets/presets';
import type { ComponentConfig } from '../config/agent-config.ts';
import { followCommand } from '../discovery/commands/follow-command.ts';
import { plainName } from '../discovery/commands/invocation.ts';
import { UNKNOWN } from '../discovery/commands/shell-words.ts';
import type { HostFacts, Service } from '../discovery/facts/host-facts.ts';
import type { Part } from '../discovery/rules/part.ts';
import { isWithin } from '../host/resolve-links.ts';
import { APPLY_IT, type Difference, type FieldEdit } from './host-change.ts';

/** A component of agent.yaml, beside what discovery finds in its service. */
export interface Compared {
  readonly component: ComponentConfig;
  readonly service: Service;
  /** Undefined if discovery cannot describe the service. */
  readonly part: Part | undefined;
}

/** Finds a binary, client or data directory that is no longer the configured one. */
export async function comparePaths(host: HostFacts, compared: Compared): Promise<Difference[]> {
  const { component, service, part } = compared;
  const differences: Difference[] = [];
  const program = await otherProgram(host, compared);
  const { runtime, install_path, data_dir } = component;
  const inUnit = (path: string | null) =>
    runtime.type === 'systemd' && path !== null && { inUnit: { unit: runtime.unit, path } };
  if (program !== null) {
    const releasesDir = part?.installation?.installPath === program ? part.installation.releasesDir : null;
    differences.push({
      found: `${service.name} starts ${program}, but an upgrade would replace ${component.install_path}`,
      advice: APPLY_IT,
      breaks: 'install',
      ...inUnit(install_path),
      fix: [[['install_path'], program], ...(releasesDir ? [[['releases_dir'], releasesDir] as const] : [])],
    });
  }
  const isClient = (name: string): boolean => Object.values(PRESETS).some(({ binary }) => binary === name);
  const { binary_name: name } = component;
  const runsOther = part?.isRunning && part.preset !== null && !part.name.includes(name) && !name.includes(part.name);
  if (runsOther && isClient(name) && (program !== null || service.container !== null)) {
    const found = `${service.name} runs ${part.name}, not ${name}`;
    differences.push({
      found,
      advice: APPLY_IT,
      breaks: 'install',
      ...inUnit(install_path),
      fix: [[['binary_name'], part.name]],
    });
  }
  const dataDir = await otherDataDir(host, compared);
  if (dataDir !== null) {
    differences.push({
      found: `${service.name} keeps its data in ${dataDir}, not in ${component.data_dir}`,
      advice: APPLY_IT,
      breaks: 'checkpoint',
      ...inUnit(data_dir),
      fix: [[['data_dir'], dataDir], ...(await movedWithData(host, component, dataDir))],
    });
  }
  return differences;
}

/** What the next start runs instead of `install_path`. A wrapper that cannot be followed proves nothing. */
async function otherProgram(host: HostFacts, { component, service, part }: Compared): Promise<string | null> {
  const { install_path: path } = component;
  if (path === null || service.root !== '/' || service.container !== null) return null;
  const installed = await host.file(path);
  const commands = await followCommand(host, service);
  const words = [...(service.command?.argv ?? []), ...commands.flatMap(({ program, args }) => [program, ...args])];
  for (const word of words.filter((one) => one.startsWith('/'))) {
    if (word === path || (installed !== null && (await host.file(word))?.realPath === installed.realPath)) return null;
  }
  const isRunning = service.processes.some(({ exe }) => exe === installed?.realPath);
  if (isRunning && commands.some(({ program }) => program.includes(UNKNOWN))) return null;
  for (const { program } of commands.toReversed()) {
    const file = program.startsWith('/') ? await host.file(program) : null;
    if (file === null || (installed !== null && file.kind !== installed.kind)) continue;
    const isDiscovered = file.realPath === part?.installation?.realPath;
    if (plainName(program) === plainName(path) && (file.kind === 'elf' || isDiscovered)) return program;
    const isServing = service.processes.some(({ exe, listens }) => exe === file.realPath && listens.length > 0);
    if (!isRunning && isDiscovered && (part?.preset !== null || (isServing && commands.length === 1))) return program;
  }
  return null;
}

async function otherDataDir(host: HostFacts, { component, service, part }: Compared): Promise<string | null> {
  if (!part?.isRunning || part.dataDir === null) return null;
  const [configured, used] = await Promise.all([host.file(component.data_dir), host.file(part.dataDir)]);
  if (used === null) return null;
  if (configured === null) return part.dataDir;
  const { realPath } = configured;
  if (isWithin(realPath, used.realPath) || isWithin(used.realPath, realPath)) return null;
  if (service.processes.some(({ openFiles }) => openFiles.some((file) => isWithin(realPath, file)))) return null;
  // Before `backup_dir` existed, operators pointed `data_dir` at a directory that held only the backups.
  return (await host.namesIn(realPath)).join() === '.upgrade-backup' ? null : part.dataDir;
}

/** Config directories and credential files that were inside the old data directory and are in the new one. */
async function movedWithData(host: HostFacts, component: ComponentConfig, dataDir: string): Promise<FieldEdit[]> {
  const paths: FieldEdit[] = [
    ...component.config_roots.map((root, index): FieldEdit => [['config_roots', index], root]),
    ...Object.entries(component.endpoints ?? {}).flatMap(([name, { auth = {} }]) =>
      Object.entries(auth)
        .filter(([key]) => key.endsWith('file'))
        .map(([key, file]): FieldEdit => [['endpoints', name, 'auth', key], file]),
    ),
  ];
  const edits: FieldEdit[] = [];
  for (const [field, path] of paths) {
    if (typeof path !== 'string' || !isWithin(component.data_dir, path)) continue;
    const moved = join(dataDir, relative(component.data_dir, path));
    if ((await host.file(moved)) !== null) edits.push([field, moved]);
  }
  return edits;
}
