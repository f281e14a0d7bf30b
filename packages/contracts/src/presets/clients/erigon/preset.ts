import { executionClient } from '../ethereum-execution-preset.ts';
import type { Preset } from '../preset.ts';

const erigon: Preset = {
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
    // Releases were numbered by date before v2.
    versions: { retired: ['2020', '2021', '2022'] },
  },
  hazards: ["Separate daemons, such as rpcdaemon, must be upgraded with it: list them in the manifest's files."],
};

export const presets = { erigon } as const;
