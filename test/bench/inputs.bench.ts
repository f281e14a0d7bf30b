import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { type Figure, printFigures } from './figures.ts';
import type { Growth, Refusal } from './inputs/measure-inputs.ts';

/**
 * What large and over-limit inputs cost, through the product's own readers, with the heap capped at 512 MB. Each input
 * over a limit must be refused with that limit's message. Ordinary inputs are read at a usual size and at ten times
 * that, for the ratios of time and of allocated heap. Time is the CPU time of all threads, so load matters little.
 * `npm run bench -- inputs`
 */
const PROGRAM = fileURLToPath(new URL('inputs/measure-inputs.ts', import.meta.url));

function measured<Result>(mode: string): Result[] {
  const args = ['--max-old-space-size=512', '--expose-gc', '--import', 'tsx', PROGRAM, mode];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }));
}

const refusals = measured<Refusal>('refusals');
const growths = measured<Growth>('growth');

const lower = { better: 'lower' } as const;
const time = (name: string, value: number): Figure => ({ ...lower, name, value, unit: 'ms', goal: 2000 });
/** A proportional cost is exactly 10, and longer names and garbage collection scatter it to both sides. */
const ratio = (name: string, value: number): Figure => ({ ...lower, name, value, unit: 'ratio', goal: 12 });
printFigures([
  ...refusals.map(({ name, cpuMs }) => time(`refusal_${name}`, cpuMs)),
  ...growths.flatMap(({ name, cpu, heap }) => [ratio(`tenfold_${name}_cpu`, cpu), ratio(`tenfold_${name}_heap`, heap)]),
  time('slowest_refusal', Math.max(...refusals.map(({ cpuMs }) => cpuMs))),
  { ...lower, name: 'refusals_peak_rss', value: Math.max(...refusals.map(({ peakRssMb }) => peakRssMb)), unit: 'MB' },
  ratio('steepest_cpu_growth', Math.max(...growths.map(({ cpu }) => cpu))),
  ratio('steepest_heap_growth', Math.max(...growths.map(({ heap }) => heap))),
]);
