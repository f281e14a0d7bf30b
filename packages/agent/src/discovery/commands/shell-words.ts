/** Stands for text that is known only when the script runs, such as the output of a command. */
export const UNKNOWN = '\uffff';

/** A variable's words. Only arrays and `$@` have several. Undefined if it is not set. */
export type Lookup = (name: string) => readonly string[] | undefined;

const SUBSTITUTION = String.raw`\$\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|\x60[^\x60]*\x60`;
const VARIABLE = String.raw`\$\{(?:[^{}]|\{[^{}]*\})*\}|\$(?:[A-Za-z_]\w*|[\d@*#?$!])`;
const DOUBLE_QUOTED = String.raw`"(?:\\[^]|${SUBSTITUTION}|(?!${SUBSTITUTION})[^"\\])*"`;
const PART = String.raw`'[^']*'|${DOUBLE_QUOTED}|${SUBSTITUTION}|${VARIABLE}|\\[^]`;
/** Not a here-string or a shift. One that is never closed takes the rest of the script, as it does in a shell. */
const HERE_DOCUMENT = String.raw`(?<!<)<<-?[ \t]*['"]?(?!\d|.{0,80}\)\))(?<end>\w[\w.-]*)[^]*?(?:\n[ \t]*\k<end>$|(?![^]))`;
const TOKEN = new RegExp(
  String.raw`#.*|(${HERE_DOCUMENT}|\d*(?:&>|[<>])[>&]?[ \t]*[^\s;|&()]*)|` +
    String.raw`(?<separator>[\n;&|()])|(?<word>(?:${PART}|[^\s;&|()<>'"\\])+)`,
  'gm',
);

/**
 * Splits a shell script into its simple commands, whose words still have their quotes. Comments, redirections and
 * here-documents are dropped. `name=(a b)` becomes the words `name=(`, `a` and `b`.
 */
export function statementsOf(script: string): string[][] {
  const statements: string[][] = [[]];
  let isInArray = false;
  for (const { groups = {} } of script.replace(/\\\r?\n/g, '').matchAll(TOKEN)) {
    const words = statements.at(-1) ?? [];
    const { word, separator } = groups;
    if (word !== undefined) words.push(word);
    else if (separator === '(' && /^\w+\+?=$/.test(words.at(-1) ?? '')) {
      words.push(`${words.pop()}(`);
      isInArray = true;
    } else if (separator !== undefined && !(isInArray && separator === '\n')) {
      // One word before a parenthesis is a pattern of `case`, or the name of a function.
      if (!isInArray && /[()]/.test(separator) && words.length === 1) words.pop();
      statements.push([]);
      isInArray = false;
    }
  }
  return statements.filter((words) => words.length > 0);
}

/** Separates fields while a word is expanded. No argument can contain it. */
const BREAK = '\0';
const EXPANSION = new RegExp(`${SUBSTITUTION}|${VARIABLE}|\\\\["$\\\\\\x60]`, 'g');

/** The arguments that one word becomes. @param splits whether unquoted variables are split, as outside an assignment */
export function expandWord(word: string, lookup: Lookup, splits = true): string[] {
  const text = word.replace(/^~(?=\/|$)/, '$HOME').replace(new RegExp(PART, 'g'), (part) => {
    if (part.startsWith("'")) return part.slice(1, -1);
    if (part.startsWith('\\')) return part.slice(1);
    if (part.startsWith('"')) return part.slice(1, -1).replace(EXPANSION, (inner) => expansionOf(inner, lookup));
    const value = expansionOf(part, lookup);
    return splits ? value.replace(/\s+/g, BREAK) : value;
  });
  return text.split(BREAK).filter((field) => field !== '');
}

function expansionOf(expression: string, lookup: Lookup): string {
  if (expression.startsWith('\\')) return expression.slice(1);
  const [, name, operator, operand = ''] =
    /^\$\{(\w+|[@*])(?:\[[@*]\])?(?:(:?[-=+?])(.*))?\}$|^\$$/s.exec(braced(expression)) ?? [];
  if (name === undefined) return UNKNOWN;
  const value = lookup(name)?.join(BREAK);
  const other = (): string => expandWord(operand, lookup, false).join(BREAK);
  if (operator?.endsWith('+')) return value ? other() : '';
  if (operator !== undefined && !operator.endsWith('?')) return value || other();
  return value ?? UNKNOWN;
}

function braced(expression: string): string {
  return /^\$[\w@*]+$/.test(expression) ? `\${${expression.slice(1)}}` : expression;
}

/** Splits text at spaces outside quotes and removes the quotes, without expanding anything, as systemd does. */
export function splitQuoted(text: string): string[] {
  return (text.match(/(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|\S)+/gs) ?? []).map((word) =>
    word.replace(
      /"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/gs,
      (_, double?: string, single?: string, escaped?: string) =>
        double?.replace(/\\(.)/gs, '$1') ?? single ?? escaped ?? '',
    ),
  );
}
