upgrade_id: v1.5.0-hotfix
chain_profile_id: celestia-mocha
node_type: full
binary_name: celestia-node
target_version: v0.21.0
target_url: https://releases.example.org/v0.21.0/celestia-node-linux-amd64
target_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000210
state_compatibility:
  migration_type: compatible
  notes: State format unchanged
config_changes:
  - path: /etc/celestia/config.toml
    template: config.toml.tmpl
    overrides:
      max_peers: "100"
