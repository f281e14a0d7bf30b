/** A field that differs; undefined means that it is absent. */
export interface FieldDifference {
  /** `weekly.0.from`. */
  readonly field: string;
  readonly is: unknown;
  readonly wanted: unknown;
}

/**
 * Lists every field whose current value differs from the desired one, by path.
 * @param only `wanted` ignores fields that the desired value does not set
 */
export function fieldDifferences(
  is: unknown,
  wanted: unknown,
  only: 'wanted' | 'both' = 'both',
  at = '',
): FieldDifference[] {
  if (isFields(is) && isFields(wanted)) {
    const names = only === 'wanted' ? Object.keys(wanted) : [...new Set([...Object.keys(is), ...Object.keys(wanted)])];
    return names.flatMap((name) => fieldDifferences(is[name], wanted[name], only, at === '' ? name : `${at}.${name}`));
  }
  return JSON.stringify(is) === JSON.stringify(wanted) ? [] : [{ field: at, is, wanted }];
}

function isFields(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

/** Renders the differences as lines: `- field: current`, `+ field: desired`. */
export function differenceLines(differences: readonly FieldDifference[]): string[] {
  return differences.flatMap(({ field, is, wanted }) => [
    ...(is === undefined ? [] : [`    - ${field}: ${JSON.stringify(is)}`]),
    ...(wanted === undefined ? [] : [`    + ${field}: ${JSON.stringify(wanted)}`]),
  ]);
}
