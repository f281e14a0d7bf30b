import { RuntimeError } from '../../../contract/runtime-adapter.ts';

export type Variables = Readonly<Record<string, string>>;

/** `$$`, `$NAME`, or `${NAME}` with an optional operator and its word, which may hold one more level of braces. */
const VARIABLE = /\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:(:?[-+?])((?:[^{}]|\{[^{}]*\})*))?\})/g;

/** Forty lines of `A=$A$A` would fill any memory. */
const MAX_EXPANDED = 4 * 2 ** 20;

/** Counts the texts that variables expand to, and passes them on. It throws RuntimeError `compose_refused`. */
export function expansionLimit(): (text: string) => string {
  let total = 0;
  return (text) => {
    total += text.length;
    if (total <= MAX_EXPANDED) return text;
    throw new RuntimeError(
      'compose_refused',
      `the variables of the container's .env file or Dockerfile expand to more than ${MAX_EXPANDED / 2 ** 20} MiB: look for one that repeats itself`,
    );
  };
}

/** Substitutes variables as Compose does in its files, and Docker in a `FROM`. */
export function expand(text: string, variables: Variables, counted = expansionLimit()): string {
  return text.replaceAll(VARIABLE, (_, bare?: string, braced?: string, operator = '', word = '') => {
    const name = bare ?? braced;
    if (name === undefined) return '$';
    const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
    const isSet = operator.startsWith(':') ? Boolean(value) : value !== undefined;
    if (operator.endsWith('+')) return isSet ? expand(word, variables, counted) : '';
    return isSet || !operator.endsWith('-') ? counted(value ?? '') : expand(word, variables, counted);
  });
}

/** Text that Compose takes literally. */
export function escapeDollars(text: string): string {
  return text.split('$').join('$$');
}

export function timesUsed(name: string, text: string): number {
  const uses = [...text.matchAll(VARIABLE)].map(
    ([, bare, braced, , word = '']) => Number((bare ?? braced) === name) + timesUsed(name, word),
  );
  return uses.reduce((sum, count) => sum + count, 0);
}

/**
 * The value that the variable at the end of a text needs for the text to become one of `wanted`. Null if the text does
 * not end in a variable, or starts differently.
 */
export function solveLastVariable(
  text: string,
  variables: Variables,
  wanted: readonly string[],
): { readonly name: string; readonly value: string } | null {
  const last = [...text.matchAll(VARIABLE)].at(-1);
  const name = last?.[1] ?? last?.[2];
  if (last === undefined || name === undefined) return null;
  const prefix = expand(text.slice(0, last.index), variables);
  const value = wanted.find((one) => one.startsWith(prefix))?.slice(prefix.length);
  return value !== undefined && wanted.includes(expand(text, { ...variables, [name]: value })) ? { name, value } : null;
}
