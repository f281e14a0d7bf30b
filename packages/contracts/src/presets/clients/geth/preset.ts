import { executionClient } from '../ethereum-execution-preset.ts';
import type { Preset } from '../preset.ts';

const geth: Preset = {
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

export const presets = { geth } as const;
