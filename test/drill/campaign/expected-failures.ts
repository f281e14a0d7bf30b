/** A defect of today's product that is known and not fixed yet. It does not fail a campaign, but its absence does. */
export interface ExpectedFailure {
  readonly why: string;
  readonly faults: readonly string[];
  /** Further faults of the same defect that depend on timing. They leave the list with the entry. */
  readonly sometimes?: readonly string[];
  /** The scenarios in which it is expected, by their names. */
  readonly where: RegExp;
  /** A scenario that shows all of `faults` every time. Each campaign begins with these. */
  readonly shownBy: string;
}

export function excuses(expected: readonly ExpectedFailure[], scenario: string, fault: string): boolean {
  return expected.some((one) => [...one.faults, ...(one.sometimes ?? [])].includes(fault) && one.where.test(scenario));
}

export const EXPECTED_FAILURES: readonly ExpectedFailure[] = [];
