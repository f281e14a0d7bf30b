import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { commandOf, inlineScript, withoutLaunchers, wordsOf } from '../api/command-line.ts';
import type { ContainerConfig, ContainerInspect, ImageInspect } from '../api/container-inspect.ts';
import { operatorsConfig } from '../clone/clone-config.ts';

/** The command that the node's container runs once it is cloned with another image, by Docker's merge rules. Pure. */
export function commandWith(node: ContainerInspect, present: ImageInspect, next: ImageInspect): readonly string[] {
  const own: ContainerConfig = operatorsConfig(node, present);
  return commandOf(own.Entrypoint === undefined ? { ...next.Config, ...own } : own);
}

/** The executable, scripts and files named in the operator's part of the command, which the clone keeps. Pure. */
export function namedFiles(node: ContainerInspect, present: ImageInspect, next: ImageInspect): string[] {
  const own = commandOf(operatorsConfig(node, present));
  const command = commandWith(node, present, next);
  const programs = [command[0], withoutLaunchers(command)[0]].filter((word) => word !== undefined);
  const words = own.flatMap((word) => word.split(/[\s;&|='"]+/));
  const files = words.filter(
    (word) => /^[\w./-]+$/.test(word) && (programs.includes(word) || /^\.?\/|\.sh$/.test(word)),
  );
  return [...new Set(files)].filter((word) => !/^\/(dev|proc|sys)\//.test(word));
}

/**
 * The entrypoint that the container inherits from its present image, or without one the image's command, when the next
 * image starts something else; null when the container inherits neither, or keeps it. Pure.
 */
export function replacedEntrypoint(
  node: ContainerInspect,
  present: ImageInspect,
  next: ImageInspect,
): readonly string[] | null {
  const own: ContainerConfig = operatorsConfig(node, present);
  if (own.Entrypoint !== undefined) return null;
  const entrypoint = wordsOf(present.Config?.Entrypoint);
  if (entrypoint.length > 0) return isDeepStrictEqual(entrypoint, wordsOf(next.Config?.Entrypoint)) ? null : entrypoint;
  const command = own.Cmd === undefined ? wordsOf(present.Config?.Cmd) : [];
  return command.length === 0 || programOf(command) === programOf(commandWith(node, present, next)) ? null : command;
}

/** Whether the name of a program is that of a wrapper script. */
export function looksLikeWrapper(program: string): boolean {
  return /entry|\.sh$/i.test(posix.basename(program));
}

function programOf(command: readonly string[]): string | undefined {
  const words = withoutLaunchers(command);
  return inlineScript(words) ?? words[0];
}

/**
 * The uid for a container's `User` (`name` or `uid`, optionally with `:group`); null for an unknown name.
 * @param passwd the container's `/etc/passwd`
 */
export function uidOf(user: string, passwd: string): number | null {
  const [name = ''] = user.split(':');
  if (name === '' || /^\d+$/.test(name)) return Number(name);
  const entry = passwd
    .split('\n')
    .map((line) => line.split(':'))
    .find(([found]) => found === name);
  if (entry === undefined) return name === 'root' ? 0 : null;
  return Number(entry[2]);
}
