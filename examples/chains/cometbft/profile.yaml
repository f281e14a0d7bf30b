# The validators of a CometBFT chain. Full nodes never sign, so they need a separate profile. The metrics require
# `prometheus = true` under [instrumentation].
chain_profile_id: cometbft
node_types: [validator]

binaries:
  - name: cometbft
    # Identifies the version of a joining node by checksum. The version that a binary reports is ignored: v0.38.21
    # reports 0.38.19.
    known_versions:
      - version: v0.38.17
        checksum: sha256:0000000000000000000000000000000000000000000000000000000000003817
        url: https://releases.example.org/cometbft/v0.38.17/cometbft-linux-amd64

# Template variables. A node's own variables override these.
variables:
  seeds: ""
  max_num_inbound_peers: "40"
  timeout_commit: 1s

health:
  # A node without peers cannot follow the chain.
  healthy_expression: metrics.cometbft_p2p_peers >= 1.0
  # This turns 0 a few blocks before the tip, so heights are also compared across the fleet.
  # The metric has another name in v0.34, in v0.37, and from v0.38 on.
  synced_expression: >-
    has(metrics.cometbft_consensus_fast_syncing) ? metrics.cometbft_consensus_fast_syncing == 0.0
    : has(metrics.cometbft_consensus_block_syncing) ? metrics.cometbft_consensus_block_syncing == 0.0
    : metrics.cometbft_blocksync_syncing == 0.0
  # The node has signed one of the last 5 blocks. The series appears after the process's first signature.
  ready_expression: metrics.cometbft_consensus_latest_block_height - metrics.cometbft_consensus_validator_last_signed_height <= 5.0
  height_metric: cometbft_consensus_latest_block_height
  # Longer than any normal pause: an absent proposer costs about 5 s a round.
  max_block_interval_seconds: 60
  health_wait_seconds: 60
  stable_seconds: 10
  max_restarts: 3
