import { type ChainBinary, ensureBinaries, type GoProgram } from './go-binaries.ts';

const GETH: GoProgram = {
  name: 'Geth',
  module: 'github.com/ethereum/go-ethereum/cmd/geth',
  buildSeconds: 140,
};

/** v1.17.10 cannot open a v1.16.9 database without a manual step. v1.16.9 can still use it after that failure. */
export const GETH_RELEASES = ['v1.16.9', 'v1.17.10'] as const;
export type GethRelease = (typeof GETH_RELEASES)[number];
export type GethBinary = ChainBinary<GethRelease>;

/** Builds both releases unless they are cached. @throws BuildError when Go is missing or a build fails */
export function ensureGethReleases(): Promise<Record<GethRelease, GethBinary>> {
  return ensureBinaries(GETH, GETH_RELEASES);
}

/** Builds one release unless it is cached. @throws BuildError when Go is missing or the build fails */
export async function ensureGeth(release: GethRelease): Promise<GethBinary> {
  return (await ensureBinaries(GETH, [release]))[release];
}
