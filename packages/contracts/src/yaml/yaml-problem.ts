import { MAX_YAML_BYTES } from '../common/file-limits.ts';

/** Set far above real use. Past a limit, a file is refused before it costs much time or memory. */
export const YAML_LIMITS = {
  bytes: MAX_YAML_BYTES,
  /** Words, punctuation and spaces. A list of 100,000 node IDs has about 600,000. */
  tokens: 1_000_000,
  depth: 64,
  aliasedValues: 100_000,
} as const;

/** Something in a YAML text that cannot be read. */
export class YamlProblem extends Error {
  /** Index into the text. */
  readonly offset: number;

  constructor(at: number | { readonly range: readonly [number, ...number[]] }, message: string) {
    super(message);
    this.name = 'YamlProblem';
    this.offset = typeof at === 'number' ? at : at.range[0];
  }
}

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
