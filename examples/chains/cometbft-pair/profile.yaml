# Each host runs a validator and a light client that serves users. The light client verifies every block and needs its
# validator's RPC to start. They are upgraded as a group (group.yaml), the validator first.
chain_profile_id: cometbft-pair
node_types: [validator]

binaries:
  - name: cometbft
    known_versions:
      - version: v0.38.17
        checksum: sha256:0000000000000000000000000000000000000000000000000000000000003817
        url: https://releases.example.org/cometbft/v0.38.17/cometbft-linux-amd64
  # `cometbft light`, with its own binary name and systemd unit.
  - name: cometbft-light
    known_versions:
      - version: v0.38.17
        checksum: sha256:0000000000000000000000000000000000000000000000000000000000003817
        url: https://releases.example.org/cometbft/v0.38.17/cometbft-linux-amd64

# The node is healthy when both binaries run and the validator's metrics pass. The light client has no metrics.
health:
  healthy_expression: metrics.cometbft_p2p_peers >= 1.0
  # The metric has another name in v0.34, in v0.37, and from v0.38 on.
  synced_expression: >-
    has(metrics.cometbft_consensus_fast_syncing) ? metrics.cometbft_consensus_fast_syncing == 0.0
    : has(metrics.cometbft_consensus_block_syncing) ? metrics.cometbft_consensus_block_syncing == 0.0
    : metrics.cometbft_blocksync_syncing == 0.0
  height_metric: cometbft_consensus_latest_block_height
  max_block_interval_seconds: 60
  health_wait_seconds: 60
  stable_seconds: 10
