# hoodctl group create -f group.yaml --start --watch
chain_profile_id: ethereum-holesky
node_type: full
failure_policy: rollback_all
strategy: rolling
batch_size: 1
desired_versions: { geth: v1.16.9, lighthouse: v8.0.1 }
component_order:
  - { binary_name: geth, upgrade_id: geth-v1.16.9 }
  - { binary_name: lighthouse, upgrade_id: lighthouse-v8.0.1 }
