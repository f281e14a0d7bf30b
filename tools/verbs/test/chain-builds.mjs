import { findOnPath } from '../../bootstrap/paths.mjs';
import { runCollected } from '../../bootstrap/run-command.mjs';
import { step } from '../../bootstrap/step.mjs';

/** @type {Map<string, Promise<void>>} by chain, in the order they were started */
const builds = new Map();

/**
 * Builds the chains' binaries one after the other, by default with only the CPU that tests leave idle.
 * Where one cannot be built, the tests that need it report that.
 * @param {string[]} chains names that tools/chains/build-chains.ts knows
 */
export function startChainBuilds(chains, { inBackground = true } = {}) {
  if (!findOnPath('go')) return;
  for (const chain of chains) {
    if (builds.has(chain)) continue;
    const earlier = Promise.all(builds.values());
    builds.set(
      chain,
      earlier.then(() => build(chain, inBackground)),
    );
  }
}

/**
 * Waits for the binaries before any test's clock runs.
 * @param {string[]} chains
 */
export async function awaitChainBuilds(chains) {
  // Beside a drill, even finding them in the cache would take minutes at the lowest priority.
  startChainBuilds(chains, { inBackground: false });
  for (const chain of chains.filter((name) => builds.has(name))) {
    await step(`Building the ${chain} binaries with Go`, '1 s, the first time up to 6 min', () => builds.get(chain));
  }
}

/**
 * With autogroups, Linux shares the CPU between sessions first, and `nice` counts only within one. The build has a
 * session of its own, so without the first command it would get as much CPU as all tests together.
 */
const AT_LOWEST_PRIORITY = '{ echo 19 > /proc/self/autogroup; } 2> /dev/null; exec nice -n 19 "$@"';

async function build(chain, inBackground) {
  const command = [process.execPath, '--import', 'tsx', 'tools/chains/build-chains.ts', chain];
  const [program, ...args] = inBackground ? ['sh', '-c', AT_LOWEST_PRIORITY, 'sh', ...command] : command;
  const { code, output } = await runCollected(program, args);
  if (code !== 0) console.error(output);
}
