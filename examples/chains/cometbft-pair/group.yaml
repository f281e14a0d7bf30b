# hoodctl group create -f group.yaml --start --watch
chain_profile_id: cometbft-pair
node_type: validator
failure_policy: rollback_all
strategy: rolling
batch_size: 1
gate_timeout_ms: 1800000
desired_versions: { cometbft: v0.38.21, cometbft-light: v0.38.21 }
component_order:
  - { binary_name: cometbft, upgrade_id: cometbft-v0.38.21 }
  # Light clients sign nothing, so they can be upgraded together.
  - { binary_name: cometbft-light, upgrade_id: cometbft-light-v0.38.21, batch_size: 10 }
