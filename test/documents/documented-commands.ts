import type { CommandShape } from '../../tools/compat/command-breaks.ts';
import { blocksOf, inlineCodeOf } from './documents.ts';

/** Every command of the three programs, by its full name. */
type Commands = Readonly<Record<string, CommandShape>>;

const PROGRAM = '(?:hoodctl|hoodcloud|hoodcloud-agent)';
/** At the start, after a pipe or after a prompt, and behind `sudo` or variables. */
const COMMAND = new RegExp(String.raw`(?:^|[|&(;] ?|^\S*[$#] )(?:sudo |[A-Z_]+=\S+ )*(?=(${PROGRAM} [a-z-].*))`, 'g');

/** Every command in a page's code blocks and inline code, with continued lines joined. */
export function commandsOf(text: string): string[] {
  const lines = blocksOf(text)
    .filter(({ language }) => ['sh', 'console', 'text', ''].includes(language))
    .flatMap((block) => block.text.replace(/\\\n\s*/g, ' ').split('\n'));
  return [...lines, ...inlineCodeOf(text)].flatMap((line) =>
    [...line.trim().matchAll(COMMAND)].map(([, command = '']) => command),
  );
}

/** What is wrong with a command line, or null. */
export function whyWrong(commands: Commands, line: string): string | null {
  const [program = '', ...words] = wordsOf(line);
  let name = program;
  let flags = { ...commands[program]?.flags };
  for (let index = 0; index < words.length; index += 1) {
    const word = words[index] ?? '';
    if (/^--(help|help-all|version|)$/.test(word)) return null;
    if (/^--?[a-z]/i.test(word)) {
      const flag = flags[word.replace(/=.*/, '')];
      if (flag === undefined) return `"${name}" takes no ${word}`;
      if (flag.value !== 'none' && !word.includes('=') && !words[index + 1]?.startsWith('--')) index += 1;
    } else if (Object.keys(commands).some((other) => other.startsWith(`${name} `))) {
      const next = commands[`${name} ${word}`];
      if (next === undefined) return `"${name}" has no command ${word}`;
      name = `${name} ${word}`;
      flags = { ...flags, ...next.flags };
    }
  }
  return null;
}

/** The words of a command line, up to a comment, a pipe, the next command or an ellipsis. */
function wordsOf(line: string): string[] {
  const words: string[] = [];
  for (const word of line.match(/'[^']*'|"[^"]*"|[^\s'";)]+|[;)]/g) ?? []) {
    if (/^(#|\||&|;|\)|>|…|\.\.\.|\\)/.test(word)) break;
    words.push(word.replace(/^['"]|['"]$/g, ''));
  }
  return words;
}
