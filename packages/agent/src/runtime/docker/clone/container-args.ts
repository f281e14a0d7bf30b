import { RuntimeError } from '../../contract/runtime-adapter.ts';
import type { ArgsChange } from '../../contract/service-definition.ts';
import { commandOf, inlineScript, wordsOf } from '../api/command-line.ts';
import type { ContainerInspect } from '../api/container-inspect.ts';

/**
 * Applies a change to a list of arguments. A flag keeps its position and its form, and a new one goes last. Pure and
 * idempotent.
 * @param encode escapes new text for the place where the list is kept
 */
export function changedArgs(args: readonly string[], change: ArgsChange, encode = (text: string) => text): string[] {
  if ('replace' in change) return change.replace.map(encode);
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  let words = args.slice(0, end);
  for (const name of change.remove) words = withoutFlag(words, name);
  for (const { name, value } of change.set) words = withFlag(words, name, value === null ? null : encode(value));
  return [...words, ...args.slice(end)];
}

/** The container's arguments after a change. @throws RuntimeError `arguments_refused` */
export function containerArgs({ Config, Name }: ContainerInspect, change: ArgsChange): string[] {
  const args = changedArgs(wordsOf(Config.Cmd), change);
  if ('replace' in change) return args;
  const refused = (why: string) =>
    new RuntimeError('arguments_refused', `the flags of ${Name.slice(1)} cannot be changed: ${why}`);
  const command = commandOf(Config);
  if (command.some((_, index) => inlineScript(command.slice(index)) !== null)) {
    throw refused('its command is a shell script; give all arguments with container.args.replace');
  }
  const names = [...change.remove, ...change.set.map(({ name }) => name)];
  const fixed = names.find((name) => wordsOf(Config.Entrypoint).some((word) => isFlag(word, name)));
  if (fixed !== undefined) throw refused(`${fixed} is part of its entrypoint; move it to the container's command`);
  return args;
}

function withFlag(words: readonly string[], name: string, value: string | null): string[] {
  const joined = value === null ? name : `${name}=${value}`;
  const index = words.findIndex((word) => isFlag(word, name));
  if (index === -1) return [...words, joined];
  if (value === null) return words.with(index, name);
  const isSeparate = hasValueAfter(words, index);
  const rest = withoutFlag(words.slice(index + (isSeparate ? 2 : 1)), name);
  return [...words.slice(0, index), ...(isSeparate && !value.startsWith('-') ? [name, value] : [joined]), ...rest];
}

function withoutFlag(words: readonly string[], name: string): string[] {
  const isValue = (index: number) => words[index - 1] === name && hasValueAfter(words, index - 1);
  return words.filter((word, index) => !isFlag(word, name) && !isValue(index));
}

function isFlag(word: string, name: string): boolean {
  return word === name || word.startsWith(`${name}=`);
}

/** A negative number is a value, not a flag. */
function hasValueAfter(words: readonly string[], index: number): boolean {
  const next = words[index + 1];
  return !words[index]?.includes('=') && next !== undefined && !/^-(?!\d+$)/.test(next);
}
