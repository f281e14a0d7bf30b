import { rmSync } from 'node:fs';
import { setUp } from '../bootstrap/set-up.mjs';
import { awaitChainBuilds } from '../verbs/test/chain-builds.mjs';
import { chainsOf, prepareTier, TIERS } from '../verbs/test/tiers.mjs';
import { tierOf } from './apply-mutant.mjs';
import { copyTree } from './copy-tree.mjs';
import { runMutant } from './run-mutant.mjs';

/**
 * Runs the mutants in a copy of the work tree and prints each result. Mutants whose tier cannot run here are skipped.
 * @param {import('./apply-mutant.mjs').Mutant[]} mutants
 * @returns a row for the test summary, in which a killed mutant counts as passed
 */
export async function runMutants(mutants) {
  const started = Date.now();
  const refusals = await prepare([...new Set(mutants.map(tierOf))]);
  const copy = await copyTree();
  const baselines = new Map();
  const row = { tier: 'mutants', passed: 0, skipped: 0, failures: [] };
  try {
    for (const mutant of mutants) {
      const refusal = refusals.get(tierOf(mutant));
      if (refusal) {
        console.log(`- skipped  ${mutant.name}: ${refusal}`);
        row.skipped += 1;
        continue;
      }
      const { killed, detail } = await runMutant(mutant, copy, baselines);
      console.log(`${killed ? '✓ killed  ' : '✗ SURVIVED'} ${mutant.name}: ${mutant.guarantee}\n    ${detail}`);
      if (killed) row.passed += 1;
      else row.failures.push(`${mutant.name} survived ${mutant.test}: ${detail}`);
    }
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
  return { ...row, failed: row.failures.length, seconds: (Date.now() - started) / 1000 };
}

/** @returns {Promise<Map<string, string>>} tier → why it cannot run on this machine */
async function prepare(tiers) {
  await setUp({ stores: tiers.some((tier) => TIERS[tier].stores) });
  const refusals = new Map();
  for (const tier of tiers) {
    const refusal = await prepareTier(tier);
    if (refusal) refusals.set(tier, refusal);
    else await awaitChainBuilds(chainsOf(tier));
  }
  return refusals;
}
