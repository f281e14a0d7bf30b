import { YamlProblem } from './yaml-problem.ts';

export const NO_BREAK_SPACE = 'this line has a no-break space (U+00A0): replace it with a plain space';

/** What copying from a web page or a chat leaves in a file, and the parser's own errors do not name. */
const LEFTOVERS: readonly (readonly [RegExp, string])[] = [
  [/^```/m, 'this line is a Markdown code fence: remove it'],
  [/^[ -]*(?:[\w.-]+:)?\u00a0/m, NO_BREAK_SPACE],
  [/^ *\t[ \t]*[^\s#]/m, 'Tabs are not allowed as indentation: use spaces'],
];

/** The parser may report the error on the line before or after the one that causes it. */
const LINES_AROUND = 2;

/** The likely cause of the syntax error at `errorAt`; null if there is no such leftover near it. */
export function pasteProblem(text: string, errorAt: number): YamlProblem | null {
  let [from, to] = [errorAt, errorAt];
  for (let line = 0; line < LINES_AROUND; line += 1) {
    from = from <= 0 ? 0 : Math.max(0, text.lastIndexOf('\n', from - 1));
    to = text.includes('\n', to + 1) ? text.indexOf('\n', to + 1) : text.length;
  }
  for (const [pattern, message] of LEFTOVERS) {
    const found = pattern.exec(text.slice(from, to));
    if (found !== null) return new YamlProblem(from + found.index, message);
  }
  return null;
}
