import { inlineScriptIndex } from './invocation.ts';
import { splitQuoted } from './shell-words.ts';

/**
 * The arguments of a unit's `ExecStart`, as `systemctl show` prints it, with its variables replaced. That output has
 * lost the quotes, so everything after `sh -c` is taken as the script.
 */
export function execStartOf(property: string, env: Readonly<Record<string, string>>): string[] | null {
  const [, path, line] = /^\{ path=(.*?) ; argv\[\]=(.*?) ; ignore_errors=/s.exec(property) ?? [];
  if (path === undefined || line === undefined) return null;
  const args = (line.startsWith(`${path} `) ? line.slice(path.length) : line.replace(/^\S*/, '')).split(' ');
  const words = [path, ...args.filter((word) => word !== '')];
  const value = (name: string): string => (Object.hasOwn(env, name) ? (env[name] ?? '') : '');
  const replaced = (word: string): string =>
    word.replace(/\$\$|\$\{(\w+)\}/g, (_, name?: string) => (name === undefined ? '$' : value(name)));
  const scriptAt = inlineScriptIndex(words);
  const plain = scriptAt === -1 ? words : words.slice(0, scriptAt);
  return [
    ...plain.flatMap((word) => (/^\$\w+$/.test(word) ? splitQuoted(value(word.slice(1))) : [replaced(word)])),
    ...(scriptAt === -1 ? [] : [replaced(words.slice(scriptAt).join(' '))]),
  ];
}

/** `NAME=value` words as a map. */
export function variablesOf(assignments: readonly string[]): Record<string, string> {
  const pairs = assignments.flatMap((word) => {
    const at = word.indexOf('=');
    return at > 0 ? [[word.slice(0, at), word.slice(at + 1)] as const] : [];
  });
  return Object.fromEntries(pairs);
}

const ASSIGNMENT = /^[ \t]*([A-Za-z_]\w*)[ \t]*=[ \t]*(?:"((?:\\[\s\S]|[^"\\])*)"|'([^']*)'|((?:\\\r?\n|.)*))/gm;

/** The variables of an `EnvironmentFile`. systemd expands nothing in it, and takes `#` after a value as text. */
export function environmentFileOf(text: string): Record<string, string> {
  const pairs = [...text.replace(/^\ufeff/, '').matchAll(ASSIGNMENT)].map(([, name, double, single, bare = '']) => {
    const value = single ?? (double ?? bare.trim()).replace(/\\\r?\n/g, '').replace(/\\(["\\$`])/g, '$1');
    return [name, value];
  });
  return Object.fromEntries(pairs);
}
