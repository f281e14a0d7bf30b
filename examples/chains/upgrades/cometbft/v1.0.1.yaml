# A major version with a different store. A breaking migration needs a canary, an approval and a recovery plan.
upgrade_id: v1.0.1
chain_profile_id: cometbft
node_type: validator
binary_name: cometbft
target_version: v1.0.1
target_url: https://releases.example.org/cometbft/v1.0.1/cometbft-linux-amd64.tar.gz
target_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000101
target_member: cometbft
state_compatibility:
  migration_type: breaking
  notes: The default store is pebble; it does not open a goleveldb store.
recovery_plan: >-
  Reprovision the node: state-sync it from a healthy peer into an empty data directory. Keep priv_validator_state.json.
