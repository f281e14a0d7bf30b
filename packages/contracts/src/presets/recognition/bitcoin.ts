import type { Recognition } from './recognition.ts';

/** A network of Bitcoin Core or a fork, as `-chain` and the sections of the config file name it. */
interface Network {
  readonly id: string;
  readonly port: string;
  readonly subdirectory: string;
}

function bitcoinCore(preset: Recognition['preset'], coin: string, networks: Record<string, Network>): Recognition {
  const all = Object.entries(networks);
  return {
    preset,
    role: 'node',
    programs: [`${coin}d`],
    images: [`${coin}/${coin}`, `${coin}-core`, `${coin}d`],
    options_file: { file: 'config', section: '{section}' },
    files: { config: { path: { options: ['conf'], defaults: [`${coin}.conf`] }, format: 'ini', in_data_dir: true } },
    data_dir: { options: ['datadir'], defaults: [`~/.${coin}`] },
    chain: {
      name: {
        query: { endpoint: 'rpc', request: 'getblockchaininfo', value: 'result.chain' },
        options: ['chain'],
        switches: { testnet: 'test', testnet4: 'testnet4', signet: 'signet', regtest: 'regtest' },
        defaults: ['main'],
      },
      ids: Object.fromEntries(all.map(([name, { id }]) => [name, id])),
      variables: Object.fromEntries(all.map(([section, { id, ...rest }]) => [id, { section, ...rest }])),
    },
    endpoints: {
      rpc: {
        enabled: { switches: { server: 'true' }, defaults: ['true'] },
        port: { options: ['rpcport'], defaults: ['{port}'] },
        auth: {
          type: 'cookie',
          file: { options: ['rpccookiefile'], defaults: ['{data_dir}{subdirectory}/.cookie'] },
          username: { options: ['rpcuser'] },
          password: { options: ['rpcpassword'] },
        },
      },
    },
    version: { query: { endpoint: 'rpc', request: 'getnetworkinfo', value: 'result.subversion' }, args: ['-version'] },
  };
}

export const BITCOIN_CLIENTS: readonly Recognition[] = [
  bitcoinCore('bitcoin-core', 'bitcoin', {
    main: { id: 'bitcoin-mainnet', port: '8332', subdirectory: '' },
    test: { id: 'bitcoin-testnet3', port: '18332', subdirectory: '/testnet3' },
    testnet4: { id: 'bitcoin-testnet4', port: '48332', subdirectory: '/testnet4' },
    signet: { id: 'bitcoin-signet', port: '38332', subdirectory: '/signet' },
    regtest: { id: 'bitcoin-regtest', port: '18443', subdirectory: '/regtest' },
  }),
  bitcoinCore('litecoin-core', 'litecoin', {
    main: { id: 'litecoin-mainnet', port: '9332', subdirectory: '' },
    test: { id: 'litecoin-testnet', port: '19332', subdirectory: '/testnet4' },
    regtest: { id: 'litecoin-regtest', port: '19443', subdirectory: '/regtest' },
  }),
];
