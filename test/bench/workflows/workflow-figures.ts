import type { BareRun } from '@hoodcloud/testkit/bare-engine/bare-engine';
import { type Figure, median, spreadOf } from '../figures.ts';
import { round } from '../keep-figures.ts';

/** One rollout, and the time of the bare workflows that ran after it. */
export interface Round {
  readonly ours: BareRun & {
    readonly cpuMsPerNode: number;
    readonly storesCpuMsPerNode: number;
    readonly rowsPerNode: number;
    readonly bytesPerNode: number;
  };
  readonly bare: BareRun;
}

/** All rounds over one fleet. */
export interface Size {
  readonly nodes: number;
  readonly rounds: readonly Round[];
}

const COSTS = [
  { name: 'cpu_ms_per_node', unit: 'ms', of: 'cpuMsPerNode' },
  { name: 'stores_cpu_ms_per_node', unit: 'ms', of: 'storesCpuMsPerNode' },
  { name: 'rows_per_node', unit: 'rows', of: 'rowsPerNode' },
  { name: 'bytes_per_node', unit: 'bytes', of: 'bytesPerNode' },
] as const;

/** Figures for each fleet size, and how each cost grows from the smallest size to the largest. */
export function workflowFigures(sizes: readonly Size[]): Figure[] {
  const [smallest, ...larger] = sizes.toSorted((one, other) => one.nodes - other.nodes);
  const largest = larger.at(-1);
  return [...sizes.flatMap(figuresOf), ...(smallest && largest ? growth(smallest, largest) : [])];
}

function figuresOf({ nodes, rounds }: Size): Figure[] {
  const figure = (name: string, unit: string, of: (one: Round) => number): Figure => {
    const values = rounds.map(of);
    const taken = { value: median(values), runs: values.length, spread: spreadOf(values) };
    return { name: `${name}_${nodes}`, unit, better: 'lower', nodes, ...taken };
  };
  const floor = (of: keyof BareRun) => median(rounds.map(({ bare }) => bare[of]));
  return [
    {
      ...figure('nodes_per_second', '1/s', ({ ours }) => nodes / ours.allEndedS),
      better: 'higher',
      floor: round(nodes / floor('allEndedS')),
    },
    { ...figure('all_commanded', 's', ({ ours }) => ours.allCommandedS), floor: round(floor('allCommandedS')) },
    {
      ...figure('node_workflows_ratio_to_bare', '×', ({ ours, bare }) => bare.allEndedS / ours.allEndedS),
      better: 'higher',
      goal: 0.85,
    },
    {
      ...figure('all_at_once_ratio_to_bare', '×', ({ ours, bare }) => ours.allCommandedS / bare.allCommandedS),
      goal: 1.25,
    },
    ...COSTS.map(({ name, unit, of }) => figure(name, unit, ({ ours }) => ours[of])),
  ];
}

function growth(from: Size, to: Size): Figure[] {
  return COSTS.map(({ name, of }) => {
    const cost = ({ rounds }: Size) => median(rounds.map(({ ours }) => ours[of]));
    const value = cost(to) / cost(from);
    return { name: `growth_of_${name}`, value, unit: '×', better: 'lower', goal: 1.2, from: from.nodes, to: to.nodes };
  });
}
