import { posix } from 'node:path';
import type { ContainerConfig } from './container-inspect.ts';

const SHELLS: ReadonlySet<string> = new Set(['sh', 'bash', 'dash', 'ash']);
/** Programs that only run the rest of their command line. */
const LAUNCHERS: ReadonlySet<string> = new Set(['tini', 'tini-static', 'dumb-init', 'docker-init', 'env', 'exec']);

/** An entrypoint or a command as a list; `--entrypoint ""` is none. */
export function wordsOf(value: ContainerConfig['Entrypoint']): readonly string[] {
  const words = typeof value === 'string' ? [value] : (value ?? []);
  return words.length === 1 && words[0] === '' ? [] : words;
}

/** What a container with this configuration runs. */
export function commandOf({ Entrypoint, Cmd }: ContainerConfig): readonly string[] {
  return [...wordsOf(Entrypoint), ...wordsOf(Cmd)];
}

/** The script of `sh -c SCRIPT`; null for any other command. */
export function inlineScript([program = '', flags = '', script]: readonly string[]): string | null {
  return SHELLS.has(posix.basename(program)) && /^-[a-z]*c$/.test(flags) ? (script ?? null) : null;
}

/** The command behind init programs and shells. A script of several commands stays `sh -c SCRIPT`. */
export function withoutLaunchers(command: readonly string[]): readonly string[] {
  const [program = '', ...args] = command;
  const script = inlineScript(command)?.trim();
  if (script !== undefined) return /[\n;&|]/.test(script) ? command : withoutLaunchers(script.split(/\s+/));
  const name = posix.basename(program);
  if (!LAUNCHERS.has(name) && !SHELLS.has(name) && !isAssignment(program)) return command;
  const next = args.findIndex((word) => !word.startsWith('-'));
  return next === -1 ? command : withoutLaunchers(args.slice(next));
}

function isAssignment(word: string): boolean {
  return /^[A-Za-z_]\w*=/.test(word);
}
