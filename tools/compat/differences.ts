/** One line for each of `before` that `after` lacks. */
export function removed<T>(before: readonly T[], after: readonly T[], name: (item: T) => string): string[] {
  return before.filter((item) => !after.includes(item)).map((item) => `${name(item)} was removed`);
}

/** Compares each entry of `before` with the entry of the same key in `after`. New keys are additions. */
export function compareEntries<T>(
  before: Readonly<Record<string, T>> | undefined,
  after: Readonly<Record<string, T>> | undefined,
  name: (key: string) => string,
  compare: (before: T, after: T, name: string) => string[],
): string[] {
  return Object.entries(before ?? {}).flatMap(([key, old]) => {
    const current = after && Object.hasOwn(after, key) ? after[key] : undefined;
    return current === undefined ? [`${name(key)} was removed`] : compare(old, current, name(key));
  });
}

/** Where the JSON value `after` lacks or changes something of `before`. Objects may gain keys. */
export function lostValues(before: unknown, after: unknown, name: string): string[] {
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length) {
    return before.flatMap((item, index) => lostValues(item, after[index], `${name}[${index}]`));
  }
  if (isRecord(before) && isRecord(after)) return compareEntries(before, after, (key) => `${name}.${key}`, lostValues);
  return before === after ? [] : [`${name} changed from ${show(before)} to ${show(after)}`];
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

const show = (value: unknown): string => JSON.stringify(value) ?? 'none';
