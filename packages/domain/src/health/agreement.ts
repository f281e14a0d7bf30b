// Any one node may be broken, misplaced or hostile. A fact that makes us act on other nodes goes through these rules.

/** The middle one by `rank`; the lower of two, so that more than half have reached it. Null if there are none. */
export function median<Item>(items: readonly Item[], rank: (item: Item) => number): Item | null {
  return items.toSorted((a, b) => rank(a) - rank(b))[(items.length - 1) >> 1] ?? null;
}

/** The median of the numbers that are known. */
export function medianOf(values: readonly (number | null | undefined)[]): number | null {
  return median(
    values.filter((value) => typeof value === 'number'),
    (value) => value,
  );
}

/** Those that say the same, if they are at least two and more than half; otherwise none. */
export function majority<Item>(items: readonly Item[], claim: (item: Item) => unknown): Item[] {
  const claims = items.map((item) => JSON.stringify(claim(item)));
  const groups = [...new Set(claims)].map((one) => items.filter((_, index) => claims[index] === one));
  return groups.find(({ length }) => length >= 2 && length * 2 > items.length) ?? [];
}
