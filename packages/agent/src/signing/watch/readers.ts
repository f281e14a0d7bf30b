import { cometbftReader } from '../cometbft/cometbft-reader.ts';
import type { ReaderFactory } from '../signing-reader.ts';

/** The first that recognises a component reads it. */
export const READERS: readonly ReaderFactory[] = [cometbftReader];
