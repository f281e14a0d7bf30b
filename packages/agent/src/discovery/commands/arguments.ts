/**
 * The values of an option, last first, whether it is written with one dash or two. Null stands for an option without a
 * value. Without the client's own parser, the word after an option counts as its value unless it is an option too.
 */
export function optionValues(args: readonly string[], name: string): (string | null)[] {
  const values = args.flatMap((word, index) => {
    const [, found, value] = /^--?([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    // Single letters differ by case, as `-d` and `-D` do.
    if (name.length === 1 ? found !== name : found?.toLowerCase() !== name.toLowerCase()) return [];
    const next = args[index + 1];
    return [value ?? (next === undefined || next.startsWith('-') ? null : next)];
  });
  return values.reverse();
}

/** A word that may be a subcommand. It is not certain if it follows an option, whose value it may be. */
export interface CommandWord {
  readonly word: string;
  readonly isCertain: boolean;
}

export function commandWords(args: readonly string[]): CommandWord[] {
  return args.flatMap((word, index) =>
    word.startsWith('-') ? [] : [{ word, isCertain: !/^-[^=]+$/.test(args[index - 1] ?? '') }],
  );
}

/** The words that may be the first subcommand, most likely first. */
export function leadingCommands(args: readonly string[]): string[] {
  const words = commandWords(args);
  const certain = words.findIndex(({ isCertain }) => isCertain);
  return (certain === -1 ? words : words.slice(0, certain + 1)).map(({ word }) => word).reverse();
}

/** The values of all options whose names match. Of a repeated option, the last value comes first. */
export function valuesOfOptions(args: readonly string[], pattern: RegExp): string[] {
  const names = args.flatMap((word) => /^--?([^=]+)/.exec(word)?.[1] ?? []).filter((name) => pattern.test(name));
  return [...new Set(names)].flatMap((name) => optionValues(args, name)).filter((value) => value !== null);
}
