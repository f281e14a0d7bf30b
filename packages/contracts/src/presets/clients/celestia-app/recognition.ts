import { sdkChain } from '../cosmos-recognition.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    ...sdkChain('celestia-app', ['celestia-appd'], ['celestiaorg/celestia-app']),
    // Until the chain switches, an embedded older binary answers `abci_info`.
    version: { args: ['version'] },
  },
];
