import { MUTANTS } from '../../test/mutants/mutants.mjs';
import { whyStale } from '../mutants/apply-mutant.mjs';
import { readText } from './tracked-files.mjs';

/** Lists the mutants that no longer apply. Whether their tests catch them is checked by `npm run mutants`. */
export async function findStaleMutants(mutants = MUTANTS, read = readText) {
  const problems = mutants.flatMap((mutant) => {
    const why = whyStale(mutant, read);
    return why === undefined ? [] : [`${mutant.name}: ${why}. Update it in test/mutants/mutants.mjs.`];
  });
  return problems.join('\n') || undefined;
}
