import { coreRecognition } from '../bitcoin-recognition.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  coreRecognition('litecoin-core', 'litecoin', {
    main: { id: 'litecoin-mainnet', port: '9332', subdirectory: '' },
    test: { id: 'litecoin-testnet', port: '19332', subdirectory: '/testnet4' },
    regtest: { id: 'litecoin-regtest', port: '19443', subdirectory: '/regtest' },
  }),
];
