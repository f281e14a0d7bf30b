import { dirname, resolve } from 'node:path';
import type { Command } from '../facts/host-facts.ts';
import { ScriptVariables } from './script-variables.ts';
import { expandWord, statementsOf, UNKNOWN } from './shell-words.ts';

const OPENS = new Set(['if', 'case']);
const CLOSES = new Set(['fi', 'esac']);
const KEYWORDS = new Set(['if', 'then', 'elif', 'else', 'while', 'until', 'do', '!', '{', 'time']);
const DECLARES = new Set(['export', 'local', 'declare', 'readonly']);
const ASSIGNMENT = /^([A-Za-z_]\w*)(\+?)=(.*)$/s;
const OWN_DIRECTORY = /\$\(\s*dirname\s+"?\$(?:0|\{0\}|\{BASH_SOURCE(?:\[0\])?\})"?\s*\)/g;
const MAX_SOURCED = 8;
export const MAX_STATEMENTS = 10_000;

/**
 * The commands that a shell script may run, found without running it. A variable that is set in a branch is unknown
 * afterwards.
 * @param start `argv` is `$0` and the script's arguments
 * @param readSourced the text of a file that the script includes
 */
export async function commandsOfScript(
  script: string,
  start: Command,
  readSourced: (path: string) => Promise<string | null>,
): Promise<Command[]> {
  const variables = new ScriptVariables();
  for (const [name, value] of [...Object.entries(start.env), ...start.argv.entries()])
    variables.set(String(name), [value]);
  for (const name of ['@', '*']) variables.set(name, start.argv.slice(1));
  const expand = (word: string, splits = true): string[] => expandWord(word, (name) => variables.get(name), splits);
  variables.set('_own_directory', [dirname(start.argv[0] ?? UNKNOWN)]);
  const pending = limitedStatements(script.replace(OWN_DIRECTORY, () => '$_own_directory'));
  const commands: Command[] = [];
  let { cwd } = start;
  let [branches, sourced] = [0, 0];

  const assign = (name: string, isAppended: boolean, words: readonly string[]): void => {
    const before = isAppended ? (variables.get(name) ?? []) : [];
    variables.set(name, [...before, ...(branches > 0 ? [UNKNOWN] : words)]);
  };

  for (let words = pending.shift(); words !== undefined; words = pending.shift()) {
    if (OPENS.has(words[0] ?? '')) branches += 1;
    if (CLOSES.has(words[0] ?? '')) branches -= 1;
    while (KEYWORDS.has(words[0] ?? '')) words.shift();
    if (DECLARES.has(words[0] ?? ''))
      words = words.slice(1).filter((word, index) => index > 0 || !word.startsWith('-'));
    for (let found = ASSIGNMENT.exec(words[0] ?? ''); found !== null; found = ASSIGNMENT.exec(words[0] ?? '')) {
      const [, name = '', plus, value = ''] = found;
      words.shift();
      assign(
        name,
        plus === '+',
        value === '(' ? words.splice(0).flatMap((word) => expand(word)) : expand(value, false),
      );
    }
    const argv = words.flatMap((word) => expand(word));
    const [program, operand = UNKNOWN] = argv;
    if (program === 'cd') cwd = resolve(cwd, operand);
    else if (program === '.' || program === 'source') {
      const text = sourced++ < MAX_SOURCED ? await readSourced(resolve(cwd, operand)) : null;
      pending.unshift(...limitedStatements(text ?? ''));
    } else if (program !== undefined) {
      commands.push({ argv, env: variables.environment(), cwd });
    }
  }
  return commands;
}

/** A longer script is not followed at all, because its beginning alone could name the wrong program. */
function limitedStatements(script: string): string[][] {
  const statements = statementsOf(script);
  return statements.length > MAX_STATEMENTS ? [] : statements;
}
