import { meetsGoal } from '../../test/bench/figures.ts';
import type { KeptFigure } from '../../test/bench/keep-figures.ts';
import { code, generatedBy, table } from './markdown.ts';

/** An entry of test/bench/goals.yaml. */
export interface Goal {
  readonly what: string;
  readonly bench: string;
  /** Figure name → label. */
  readonly figures: Readonly<Record<string, string>>;
  readonly missed?: string;
}

/** The saved figures of each benchmark. */
export type Results = Readonly<Record<string, readonly KeptFigure[]>>;

/** The load average up to which a two-core machine has no queue. */
const IDLE_LOAD = 2;

/**
 * The blocks of docs/performance.md.
 * @throws if a figure has no saved result, or misses its goal without an explanation
 */
export function performancePage(goals: readonly Goal[], results: Results, notMeasured: string): string[] {
  const rows = goals.flatMap((goal) =>
    Object.entries(goal.figures).map(([name, label], index) => {
      const figure = figureOf(goal, name, results);
      const [what, bench] = index === 0 ? [goal.what, code(goal.bench)] : ['', ''];
      return [what, label, quantity(figure.value, figure.unit), runs(figure), bench];
    }),
  );
  const all = Object.values(results).flat();
  const machines = [...new Set(all.map(({ machine }) => machine))].sort();
  const busy = Object.entries(results).flatMap(([bench, figures]) => {
    const load = Math.max(...figures.map(({ load_at_start }) => load_at_start));
    return Number(load.toPrecision(2)) > IDLE_LOAD ? [`${code(bench)} (${twoDigits(load)})`] : [];
  });
  return [
    '# Performance',
    generatedBy('performance', 'test/bench/goals.yaml and test/bench/results'),
    table(['Measurement', 'Case', 'Result', 'Runs (range)', 'Benchmark'], rows),
    '## Method',
    `\`npm run bench -- NAME\` repeats a benchmark, and \`npm run bench -- --keep NAME\` saves its results for this page.
Results are rounded to two significant digits. Repeated runs give the median, unless the row names a percentile. A ratio
compares two measurements from the same run on the same machine; for time and memory, less than 1 is better.`,
    `Downtime is how long the node's port is closed, probed every millisecond from another process. The scripts that it is
compared with do only what must happen while the node is down: no \`daemon-reload\` and no container creation. Host
benchmarks use real agents, systemd and Docker. Fleet benchmarks use simulated agents that speak the real protocol.`,
    'Each saved result has its date.',
    'Several results miss their targets. `test/bench/goals.yaml` has the targets and the causes.',
    '## Hardware',
    `Each benchmark ran on one virtual machine, together with its databases and agents. The load average beforehand was
at most ${IDLE_LOAD}${busy.length > 0 ? `, except for ${busy.join(', ')}` : ''}.`,
    machines.map((machine) => `- ${machine}`).join('\n'),
    '## Not measured',
    notMeasured.trim(),
  ];
}

function figureOf({ bench, missed }: Goal, name: string, results: Results): KeptFigure {
  const figure = results[bench]?.find((one) => one.name === name);
  if (!figure) throw new Error(`${name} has no saved result. Run npm run bench -- --keep ${bench}.`);
  if (!meetsGoal(figure) && !missed) {
    throw new Error(`${name} misses its goal. Explain why under \`missed\` in test/bench/goals.yaml.`);
  }
  return figure;
}

const TWO_DIGITS = new Intl.NumberFormat('en-US', { minimumSignificantDigits: 2, maximumSignificantDigits: 2 });
const twoDigits = (value: number) => (value === 0 ? '0' : TWO_DIGITS.format(value));

/** Unit → the unit that is shown from 1,000 upwards, and how many make one of it. */
const LARGER: Readonly<Record<string, readonly [string, number]>> = {
  ms: ['s', 1000],
  s: ['min', 60],
  MB: ['GB', 1000],
};
const UNIT_NAMES: Readonly<Record<string, string>> = { ratio: '×', '1/s': 'per second' };

function quantity(value: number, unit: string): string {
  const [larger, divisor] = LARGER[unit] ?? [];
  if (larger && divisor && value >= 1000) return quantity(value / divisor, larger);
  return `${twoDigits(value)} ${UNIT_NAMES[unit] ?? unit}`.trim();
}

function runs({ runs, rounds, spread, unit }: KeptFigure): string {
  const range =
    Array.isArray(spread) && runs !== 1 ? ` (${spread.map((end) => quantity(end, unit)).join(' to ')})` : '';
  return `${runs ?? rounds ?? ''}${range}`.trim();
}
