import type { Validator } from '@hoodcloud/testkit/chains/cometbft-network';

/** A release of the chain's binary on this machine. */
export interface DemoRelease {
  readonly version: string;
  readonly path: string;
  /** Hex, without a prefix. */
  readonly sha256: string;
}

/** The three releases that the demo uses. */
export interface DemoReleases {
  readonly old: DemoRelease;
  /** It may still be building. */
  readonly good: Promise<DemoRelease>;
  /** Declared compatible, but exits at once on the data of the others. It may still be building. */
  readonly bad: Promise<DemoRelease>;
}

/** The demo's chain: CometBFT, or a stand-in with the same RPC and metrics. */
export interface DemoChain {
  readonly kind: 'cometbft' | 'stand-in';
  readonly chainProfileId: string;
  readonly binaryName: string;
  readonly releases: DemoReleases;
  readonly validators: readonly Validator[];
  /** The arguments that run the validator in the foreground. */
  readonly startArguments: (validator: Validator) => readonly string[];
}

export const VALIDATORS = 4;
export const NODE_TYPE = 'validator';

/** Maps the SHA-256 of each release to its version. */
export async function versionNames({ old, good, bad }: DemoReleases): Promise<ReadonlyMap<string, string>> {
  return new Map([old, await good, await bad].map(({ sha256, version }) => [sha256, version]));
}
