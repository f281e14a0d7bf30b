# The image is pinned by digest, because a tag could change during the rollout. The checksum is the same digest. The
# digest of a multi-platform index also works: each host pulls its own platform.
upgrade_id: v8.0.1
chain_profile_id: lighthouse
node_type: beacon
binary_name: lighthouse
target_version: v8.0.1
target_url: docker.io/sigp/lighthouse@sha256:0000000000000000000000000000000000000000000000000000000000000801
target_checksum: sha256:0000000000000000000000000000000000000000000000000000000000000801
state_compatibility:
  migration_type: compatible
  notes: The database's schema is unchanged.
