import { fileURLToPath } from 'node:url';
import { type ChainBinary, ensureBinaries, type GoProgram } from './go-binaries.ts';

interface SdkBuild {
  /** The upgrade plans it can apply. A Cosmos binary also has to know the plan that was applied last. */
  readonly plans: readonly string[];
  readonly migration?: 'at-start' | 'crashes' | 'damages' | 'damages-at-start';
}

/** The releases of one chain, in the order of its forks. `v3` is for a halt height; the others are for a plan each. */
export const SDK_RELEASES = {
  v1: { plans: [] },
  'v1-damages': { plans: [], migration: 'damages-at-start' },
  'v2-damages': { plans: ['V2 Lambda'], migration: 'damages' },
  v2: { plans: ['V2 Lambda'] },
  v3: { plans: ['V2 Lambda'], migration: 'at-start' },
  v4: { plans: ['V2 Lambda', 'v4'] },
  'v5-broken': { plans: ['v4', 'v5'], migration: 'crashes' },
  v5: { plans: ['v4', 'v5'] },
  v6: { plans: ['v5', 'v6'] },
} as const satisfies Record<string, SdkBuild>;
export type SdkRelease = keyof typeof SDK_RELEASES;
export type SdkBinary = ChainBinary<SdkRelease>;

const FORKD: GoProgram = {
  name: 'forkd',
  module: 'hoodcloud.test/forkd',
  buildSeconds: 360,
  local: {
    dir: fileURLToPath(new URL('../../../../tools/chains/sdk-chain', import.meta.url)),
    linkFlags(release: string): string[] {
      const { plans, migration }: SdkBuild = SDK_RELEASES[release as SdkRelease];
      return [
        `-X 'main.plans=${plans.join(',')}'`,
        `-X main.migration=${migration ?? ''}`,
        `-X github.com/cosmos/cosmos-sdk/version.Version=${release}`,
      ];
    },
  },
};

/**
 * Builds releases of the test chain, or takes them from the cache. Only the first one is compiled; each further one is
 * linked.
 * @throws BuildError when Go is missing or a build fails
 */
export function ensureSdkReleases<Release extends SdkRelease>(
  releases: readonly Release[],
): Promise<Record<Release, ChainBinary<Release>>> {
  return ensureBinaries(FORKD, releases);
}
