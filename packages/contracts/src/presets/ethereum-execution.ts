import { NODE_TYPES, type Preset } from './preset.ts';

/** Every execution client serves the same JSON-RPC API. */
function executionClient(how_to_enable: string): Omit<Preset, 'title' | 'releases' | 'hazards'> {
  return {
    tested_with: [],
    node_types: NODE_TYPES,
    endpoints: [{ name: 'rpc', required: true, how_to_enable }],
    health: {
      probes: [
        { rpc: 'eth_blockNumber', values: { execution_block: 'result' } },
        { rpc: 'eth_syncing', values: { execution_syncing: { path: 'result', type: 'flag' } } },
        { rpc: 'net_peerCount', values: { execution_peers: 'result' } },
        { rpc: 'eth_chainId', values: { execution_chain_id: 'result' } },
      ],
      // 1337 is the chain of `--dev`, which has no peers.
      healthy_expression: 'metrics.execution_peers >= 1 || metrics.execution_chain_id == 1337',
      // `eth_syncing` is also false before a new node has begun to sync.
      synced_expression: 'metrics.execution_syncing == 0 && metrics.execution_block > 0',
      height_metric: 'execution_block',
      reference: { rpc: 'eth_blockNumber', height: 'result' },
    },
    // A slot lasts 12 s, and some slots are empty. Opening a large database takes minutes.
    timing: { max_block_interval_seconds: 120, startup_timeout_seconds: 600 },
    // A client that is killed while it writes its state repairs it for much longer.
    budgets: { acquire_seconds: 900, stop_seconds: 900, start_seconds: 60 },
  };
}

export const geth: Preset = {
  ...executionClient('Start geth with --http. It listens on port 8545.'),
  title: 'go-ethereum',
  // geth shuts itself down below twice its dirty trie cache, which is at least this much by default.
  migration_free_space_gb: 0.5,
  binary: 'geth',
  chain_data: { paths: ['geth'], downgrade_damages_data: true },
  tested_with: ['geth v1.16.9', 'geth v1.17.10'],
  releases: {
    github: 'ethereum/go-ethereum',
    base_url: 'https://gethstore.blob.core.windows.net/builds',
    assets: {
      'linux/amd64': 'geth-linux-amd64-{version}-{commit8}.tar.gz',
      'linux/arm64': 'geth-linux-arm64-{version}-{commit8}.tar.gz',
    },
    member: '{stem}/geth',
    signature: {
      format: 'openpgp',
      file: '{asset}.asc',
      covers: 'asset',
      fingerprints: ['FDE5A1A044FA13D2F7ADA019A61A13569BA28146'],
      key_url: 'https://keyserver.ubuntu.com/pks/lookup?op=get&search=0xA61A13569BA28146',
    },
    image: 'ethereum/client-go:v{version}',
  },
  hazards: [
    'An older geth refuses or damages a database that a newer minor version has opened, so such a rollback needs a checkpoint.',
  ],
};

export const nethermind: Preset = {
  ...executionClient('Set JsonRpc.Enabled to true. It listens on port 8545.'),
  title: 'Nethermind',
  binary: 'nethermind',
  chain_data: { paths: ['nethermind_db', 'mainnet', 'sepolia', 'hoodi', 'gnosis'] },
  releases: {
    github: 'NethermindEth/nethermind',
    tag: '{version}',
    assets: {
      'linux/amd64': 'nethermind-{version}-*-linux-x64.zip',
      'linux/arm64': 'nethermind-{version}-*-linux-arm64.zip',
    },
    member: 'nethermind',
    layout: 'directory',
    signature: {
      format: 'openpgp',
      file: '{asset}.asc',
      covers: 'asset',
      fingerprints: ['AD1279765093C6759CD8A40024A774616F1E617E'],
    },
    image: 'nethermind/nethermind:{version}',
  },
  hazards: [],
};

export const besu: Preset = {
  ...executionClient('Start Besu with --rpc-http-enabled. It listens on port 8545.'),
  title: 'Besu',
  binary: 'besu',
  chain_data: { paths: ['database', 'caches', 'DATABASE_METADATA.json', 'VERSION_METADATA.json'] },
  releases: {
    github: 'besu-eth/besu',
    tag: '{version}',
    assets: { 'linux/amd64': 'besu-{version}.tar.gz', 'linux/arm64': 'besu-{version}.tar.gz' },
    member: 'besu-{version}/bin/besu',
    layout: 'directory',
    checksums: '{asset}.sha256',
    image: 'hyperledger/besu:{version}',
  },
  hazards: ['A release may need a newer Java than the host has.'],
};

export const reth: Preset = {
  ...executionClient('Start reth with --http. It listens on port 8545.'),
  title: 'reth',
  binary: 'reth',
  chain_data: { paths: ['db', 'static_files', 'rocksdb'] },
  releases: {
    github: 'paradigmxyz/reth',
    assets: {
      'linux/amd64': 'reth-v{version}-x86_64-unknown-linux-gnu.tar.gz',
      'linux/arm64': 'reth-v{version}-aarch64-unknown-linux-gnu.tar.gz',
    },
    member: 'reth',
    signature: {
      format: 'openpgp',
      file: '{asset}.asc',
      covers: 'asset',
      fingerprints: ['50FB7CC55B2E8AFA59FE03B7AA5ED56A7FBF253E'],
    },
    image: 'ghcr.io/paradigmxyz/reth:v{version}',
  },
  hazards: ['The move to database v2 is a separate step, which takes up to a day on an archive node.'],
};

export const erigon: Preset = {
  ...executionClient('Add eth and net to --http.api. It listens on port 8545.'),
  title: 'Erigon',
  binary: 'erigon',
  chain_data: { paths: ['chaindata', 'snapshots', 'downloader', 'caplin', 'txpool', 'nodes'] },
  releases: {
    github: 'erigontech/erigon',
    assets: {
      'linux/amd64': 'erigon_v{version}_linux_amd64.tar.gz',
      'linux/arm64': 'erigon_v{version}_linux_arm64.tar.gz',
    },
    member: '{stem}/erigon',
    checksums: 'erigon_v{version}_checksums.txt',
    image: 'erigontech/erigon:v{version}',
  },
  hazards: ["Separate daemons, such as rpcdaemon, must be upgraded with it: list them in the manifest's files."],
};
