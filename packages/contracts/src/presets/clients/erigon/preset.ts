import { clientVersion, executionChain, executionClient, FORK_CHAINS, HTTP } from '../ethereum.ts';
import type { Preset, Recognition } from '../preset.ts';

const erigon: Preset = {
  ...executionClient('Add eth and net to --http.api. It listens on port 8545.'),
  title: 'Erigon',
  binary: 'erigon',
  chain_data: {
    // Releases and chains add databases, each in a directory of its own.
    paths: ['chaindata', 'snapshots', 'downloader', 'caplin', 'txpool', 'nodes', 'migrations', '*/mdbx.*'],
    one_way_at: 'minor',
  },
  releases: {
    github: 'erigontech/erigon',
    assets: {
      'linux/amd64': 'erigon_v{version}_linux_amd64.tar.gz',
      'linux/arm64': 'erigon_v{version}_linux_arm64.tar.gz',
    },
    member: '{stem}/erigon',
    checksums: 'erigon_v{version}_checksums.txt',
    image: 'erigontech/erigon:v{version}',
    // Releases were numbered by date before v2.
    versions: { retired: ['2020', '2021', '2022'] },
  },
  hazards: ["Separate daemons, such as rpcdaemon, must be upgraded with it: list them in the manifest's files."],
};

export const presets = { erigon } as const;

export const recognitions: readonly Recognition[] = [
  {
    preset: 'erigon',
    role: 'execution',
    programs: ['erigon'],
    images: ['erigontech/erigon', 'thorax/erigon'],
    other_commands: ['import', 'init', 'seg', 'snapshots', 'support'],
    fork_banner: '(op|bsc)-erigon',
    fork_chains: FORK_CHAINS,
    fork_options: ['rollup.'],
    options_file: { file: 'config' },
    files: { config: { path: { options: ['config'] } } },
    data_dir: { options: ['datadir'], defaults: ['~/.local/share/erigon'] },
    chain: executionChain({ options: ['chain'], defaults: ['mainnet'] }),
    endpoints: {
      rpc: { ...HTTP, enabled: { switches: { http: 'true', 'http.enabled': 'true' }, defaults: ['true'] } },
    },
    version: { query: clientVersion, args: ['--version'] },
  },
];
