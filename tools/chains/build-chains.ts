/** Builds the chains' releases that tests upgrade between into the cache, all or those named; prints each path. */
import { COMETBFT_RELEASES, ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';

const BUILDS: Record<string, () => Promise<Record<string, { path: string }>>> = {
  cometbft: () => ensureCometbftReleases(COMETBFT_RELEASES),
  // The full run links the SDK chain's later releases when it needs them.
  sdk: () => ensureSdkReleases(['v1', 'v2']),
  geth: ensureGethReleases,
};

const named = process.argv.slice(2);
for (const name of named.length > 0 ? named : Object.keys(BUILDS)) {
  const build = BUILDS[name];
  if (!build) throw new Error(`Unknown chain ${name}; known: ${Object.keys(BUILDS).join(', ')}.`);
  for (const { path } of Object.values(await build())) console.log(path);
}
