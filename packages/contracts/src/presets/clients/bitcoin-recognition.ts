import type { Recognition } from './preset.ts';

/** A network of Bitcoin Core or a fork, as `-chain` and the sections of the config file name it. */
interface Network {
  readonly id: string;
  readonly port: string;
  readonly subdirectory: string;
}

export function coreRecognition(
  preset: Recognition['preset'],
  coin: string,
  networks: Record<string, Network>,
): Recognition {
  const all = Object.entries(networks);
  return {
    preset,
    role: 'node',
    programs: [`${coin}d`],
    images: [`${coin}/${coin}`, `${coin}-core`, `${coin}d`],
    // A fork replaces the name in `/Satoshi:29.1.0/`, or adds its own after it.
    fork_banner: `^/(?!(Satoshi|${coin}Core):[^/]*/$)|^${coin} (?!Core)|knots`,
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
