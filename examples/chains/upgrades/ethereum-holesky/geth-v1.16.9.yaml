upgrade_id: geth-v1.16.9
chain_profile_id: ethereum-holesky
node_type: full
binary_name: geth
target_version: v1.16.9
target_url: https://releases.example.org/geth/v1.16.9/geth-linux-amd64
target_checksum: sha256:0000000000000000000000000000000000000000000000000000000000001169
state_compatibility:
  migration_type: compatible
