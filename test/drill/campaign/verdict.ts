import type { History } from '../history/history.ts';
import { judge, type Violation } from '../properties/judge.ts';
import { timeline } from '../properties/timeline.ts';
import { type ExpectedFailure, excuses } from './expected-failures.ts';
import { wasReleaseMet } from './release-met.ts';

export const RESULTS = ['passed', 'failed', 'failed as expected', 'did not count'] as const;

export interface Verdict {
  readonly scenario: string;
  readonly result: (typeof RESULTS)[number];
  readonly faults: readonly string[];
  /** The run covers its disturbances, but not its release. */
  readonly missedRelease: boolean;
  /** What to print below the result. */
  readonly lines: readonly string[];
}

export function verdictOf(history: History, expected: readonly ExpectedFailure[]): Verdict {
  const { scenario } = history;
  const missedRelease = !wasReleaseMet(history);
  const { violations, spoiled } = judge(history);
  const faults = [...new Set(violations.map(({ fault }) => fault))];
  if (spoiled !== undefined) {
    const seen = faults.length > 0 ? [`Seen all the same: ${faults.join(', ')}.`] : [];
    return { scenario, missedRelease, result: 'did not count', faults: [], lines: [spoiled, ...seen] };
  }
  const isExpected = (fault: string): boolean => excuses(expected, scenario, fault);
  const gone = expected
    .filter(({ shownBy }) => shownBy === scenario)
    .flatMap(({ why, ...one }) =>
      one.faults.filter((fault) => !faults.includes(fault)).map((fault) => ({ fault, why })),
    );
  if (missedRelease && gone.length > 0 && faults.every(isExpected))
    return { scenario, missedRelease, result: 'did not count', faults: [], lines: ['the release missed its node'] };
  const lines = [
    ...faults
      .filter((fault) => !isExpected(fault))
      .flatMap((fault) =>
        describe(
          history,
          violations.filter((one) => one.fault === fault),
        ),
      ),
    ...gone.map(({ fault, why }) => `${fault} is no longer seen. Remove it from the expected failures: ${why}`),
  ];
  return {
    scenario,
    missedRelease,
    faults,
    lines,
    result: lines.length > 0 ? 'failed' : faults.length > 0 ? 'failed as expected' : 'passed',
  };
}

function describe(history: History, alike: readonly Violation[]): string[] {
  const headline = ({ property, fault, text, since, at }: Violation): string =>
    `${property} (${fault}), ${at > since ? `from ${since.toFixed(0)} to` : 'at'} ${at.toFixed(0)} s: ${text}`;
  return [...alike.map(headline), ...timeline(history, alike[0] as Violation)];
}

export function summaryOf(verdicts: readonly Verdict[]): string[] {
  const tally = (words: readonly string[]): string =>
    [...new Set(words)]
      .sort()
      .map((word) => `${words.filter((one) => one === word).length} ${word}`)
      .join(', ') || 'none';
  return [
    `Runs: ${tally(verdicts.map(({ result }) => result))}.`,
    `Runs with each fault: ${tally(verdicts.flatMap(({ faults }) => faults))}.`,
  ];
}
