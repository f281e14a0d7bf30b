import { coreRecognition } from '../bitcoin-recognition.ts';
import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  coreRecognition('bitcoin-core', 'bitcoin', {
    main: { id: 'bitcoin-mainnet', port: '8332', subdirectory: '' },
    test: { id: 'bitcoin-testnet3', port: '18332', subdirectory: '/testnet3' },
    testnet4: { id: 'bitcoin-testnet4', port: '48332', subdirectory: '/testnet4' },
    signet: { id: 'bitcoin-signet', port: '38332', subdirectory: '/signet' },
    regtest: { id: 'bitcoin-regtest', port: '18443', subdirectory: '/regtest' },
  }),
];
