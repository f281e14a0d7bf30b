import type { Recognition } from '../recognition.ts';

export const recognitions: readonly Recognition[] = [
  {
    preset: 'agave',
    role: 'node',
    programs: ['agave-validator', 'solana-validator'],
    images: ['anzaxyz/agave'],
    other_commands: ['exit', 'init', 'monitor', 'set-identity', 'set-log-filter', 'wait-for-restart-window'],
    fork_banner: String.raw`client:(?!(Agave|SolanaLabs)\b)\w+\)|jito`,
    fork_options: ['block-engine-url', 'tip-payment-program-pubkey'],
    data_dir: { options: ['ledger', 'l'], defaults: ['ledger'] },
    chain: {
      name: {
        query: { endpoint: 'rpc', request: 'getGenesisHash', value: 'result' },
        options: ['expected-genesis-hash', 'entrypoint'],
      },
      ids: {
        '5eykt4usfv8p8njdtrepy1vzqkqzkvdpkuc147dw2n9d': 'solana-mainnet',
        '4uhcvjyu9pjkvqys88urdiswhxscky3zqawwpjk2nsny': 'solana-testnet',
        etwtrabzayq6imfeykouru166vu2xqa1wcawoxpkrzbg: 'solana-devnet',
        ...Object.fromEntries(
          ['', '2', '3', '4', '5'].flatMap((number) => [
            [`entrypoint${number}.mainnet-beta.solana.com:8001`, 'solana-mainnet'],
            [`entrypoint${number}.testnet.solana.com:8001`, 'solana-testnet'],
            [`entrypoint${number}.devnet.solana.com:8001`, 'solana-devnet'],
          ]),
        ),
      },
    },
    validator: { if: [{ options: ['vote-account'] }], unless: { switches: { 'no-voting': 'true' } } },
    endpoints: { rpc: { port: { options: ['rpc-port'] }, host: { options: ['rpc-bind-address'] } } },
    version: { query: { endpoint: 'rpc', request: 'getVersion', value: 'result.solana-core' }, args: ['--version'] },
  },
];
