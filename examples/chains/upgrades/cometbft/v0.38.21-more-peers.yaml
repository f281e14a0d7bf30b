# A config-only upgrade: the version stays, one file changes.
upgrade_id: v0.38.21-more-peers
chain_profile_id: cometbft
node_type: validator
binary_name: cometbft
target_version: v0.38.21
target_url: https://releases.example.org/cometbft/v0.38.21/cometbft-linux-amd64
target_checksum: sha256:0000000000000000000000000000000000000000000000000000000000003821
config_changes:
  - path: /var/lib/cometbft/config/config.toml
    template: config.toml.tmpl
    overrides:
      max_num_inbound_peers: "100"
# If the file has content that no upgrade wrote, the upgrade fails before it changes anything.
drift: fail
