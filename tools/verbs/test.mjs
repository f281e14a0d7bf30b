import { INTERRUPTED } from '../bootstrap/run-command.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { tierOf } from '../mutants/apply-mutant.mjs';
import { runMutants } from '../mutants/run-mutants.mjs';
import { awaitChainBuilds, startChainBuilds } from './test/chain-builds.mjs';
import { runTier } from './test/run-tier.mjs';
import { printSummary, totals } from './test/summary.mjs';
import { chainsOf, prepareTier, TIERS } from './test/tiers.mjs';

/**
 * `test [tier…] [vitest arguments]`: runs the tiers one after the other and prints a table; the last line is always
 * `N passed, N failed`. In CI (CI=true) nothing may be skipped and no tier may be empty.
 * @param {string[]} args
 * @param {{ chains?: boolean, mutants?: object[], runOne?: typeof runTier }} options `chains`: false when the chosen
 *   tests run no real chain; `mutants`: those to run after the tiers
 */
export async function run(args, { chains = true, mutants = [], runOne = runTier } = {}) {
  const { tiers, vitestArgs, whole } = parse(args);
  await setUp({ stores: tiers.some((tier) => TIERS[tier].stores) });
  if (chains) startChainBuilds(tiers.slice(1).flatMap(chainsOf));
  const results = [];
  for (const tier of tiers) {
    const refusal = await prepareTier(tier);
    if (refusal) {
      console.log(`\n── ${tier}: skipped: ${refusal}`);
      results.push({ tier, passed: 0, failed: 0, skipped: 0, seconds: 0, refusal });
    } else {
      if (chains) await awaitChainBuilds(chainsOf(tier));
      console.log(`\n── ${tier}: ${TIERS[tier].what}`);
      results.push(await runOne(tier, vitestArgs));
      if (results.at(-1).interrupted) return INTERRUPTED;
    }
  }
  const chosen = whole ? mutants.filter((mutant) => tiers.includes(tierOf(mutant))) : [];
  if (chosen.length > 0) {
    console.log('\n── mutants: deliberate bugs that the tests must catch');
    results.push(await runMutants(chosen));
  }
  const strict = process.env.CI === 'true' && whole;
  printSummary(results, { strict });
  return totals(results, { strict }).failed === 0 ? 0 : 1;
}

/** Leading tier names select tiers, and the rest goes to vitest. A filtered run may leave a tier empty. */
export function parse(args) {
  const firstOther = args.findIndex((word) => !(word in TIERS));
  const named = firstOther === -1 ? args : args.slice(0, firstOther);
  const rest = firstOther === -1 ? [] : args.slice(firstOther);
  const vitestArgs = rest[0] === '--' ? rest.slice(1) : rest;
  return {
    tiers: named.length > 0 ? named : Object.keys(TIERS),
    vitestArgs,
    whole: vitestArgs.length === 0,
  };
}
