import { MUTANTS } from '../../test/mutants/mutants.mjs';
import { runMutants } from '../mutants/run-mutants.mjs';
import { printSummary, totals } from './test/summary.mjs';

/** `mutants [name…]`: runs the mutants without the rest of `test:full`. Exits with 0 if none survived. */
export async function run(names) {
  const known = MUTANTS.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    console.error(`Unknown mutant ${unknown}. Choose from: ${known.join(', ')}.`);
    return 2;
  }
  const results = [await runMutants(MUTANTS.filter(({ name }) => names.length === 0 || names.includes(name)))];
  const strict = process.env.CI === 'true';
  printSummary(results, { strict });
  return totals(results, { strict }).failed === 0 ? 0 : 1;
}
