upgrade_id: lighthouse-v8.0.1
chain_profile_id: ethereum-holesky
node_type: full
binary_name: lighthouse
target_version: v8.0.1
target_url: https://github.com/sigp/lighthouse/releases/download/v8.0.1/lighthouse-v8.0.1-x86_64-unknown-linux-gnu.tar.gz
target_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000801
target_member: lighthouse
state_compatibility:
  migration_type: compatible
