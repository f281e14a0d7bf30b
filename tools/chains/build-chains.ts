/** Builds the chains' releases that tests upgrade between into the cache; says each one's path. */
import { COMETBFT_RELEASES, ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { ensureGethReleases } from '@hoodcloud/testkit/chains/geth-binaries';
import { ensureSdkReleases } from '@hoodcloud/testkit/chains/sdk-chain-binaries';

const cometbft = await ensureCometbftReleases(COMETBFT_RELEASES);
const geth = await ensureGethReleases();
// The full run links the SDK chain's later releases when it needs them.
const sdk = await ensureSdkReleases(['v1', 'v2']);
for (const { path } of [cometbft, geth, sdk].flatMap((releases) => Object.values(releases))) console.log(path);
