import { cometbftReader } from '../cometbft/cometbft-reader.ts';
import { ethereumReader } from '../ethereum/ethereum-reader.ts';
import { networkReader } from '../network-reader.ts';
import { polkadotReader } from '../polkadot-reader.ts';
import type { ReaderFactory } from '../signing-reader.ts';
import { solanaReader } from '../solana-reader.ts';

/** The first that recognises a component reads it. */
export const READERS: readonly ReaderFactory[] = [
  ethereumReader,
  solanaReader,
  polkadotReader,
  cometbftReader,
  // Last, because a CometBFT validator may serve Ethereum's API too.
  networkReader,
];
