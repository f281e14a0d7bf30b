import { type ExpectedFailure, excuses } from './expected-failures.ts';
import { shuffled } from './plan.ts';
import type { Result } from './results.ts';

function scenariosOf(results: readonly Result[]): string[] {
  return [...new Set(results.map(({ scenario }) => scenario))];
}

/**
 * The scenarios that failed, or showed a fault that is no longer expected, and a fifth of the others. The next fix often
 * cuts a repeat short, so it begins with the failures that are not fixed or were played longest ago.
 */
export function worthRepeating(
  results: readonly Result[],
  expected: readonly ExpectedFailure[],
  seed: string,
): string[] {
  const hasFailed = ({ result, scenario, faults }: Result): boolean =>
    result === 'failed' || faults.some((fault) => !excuses(expected, scenario, fault));
  const failed = scenariosOf(results.filter(hasFailed));
  const others = scenariosOf(results.filter((one) => one.result !== 'did not count' && !failed.includes(one.scenario)));
  const lastRun = (name: string): number => results.findLastIndex(({ scenario }) => scenario === name);
  const byAge = failed.toSorted((a, b) => lastRun(a) - lastRun(b));
  const fifth = shuffled(others, seed).slice(0, Math.ceil(others.length / 5));
  return [...new Set([...unfixed(results), ...byAge, ...fifth])];
}

/** The scenarios that still count as failed. A pass on the same package is only luck. */
export function unfixed(results: readonly Result[]): string[] {
  const showsFix = (failed: Result, later: Result): boolean =>
    later.scenario === failed.scenario && later.package !== failed.package && later.result !== 'did not count';
  return scenariosOf(
    results.filter(
      (one, index) => one.result === 'failed' && !results.slice(index).some((later) => showsFix(one, later)),
    ),
  );
}
