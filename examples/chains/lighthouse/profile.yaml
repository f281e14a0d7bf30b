# Beacon nodes in containers. The artifact is an image, identified by its digest.
chain_profile_id: lighthouse
node_types: [beacon]

binaries:
  - name: lighthouse
    artifact_kind: image
    # The digest that the running image was pulled by, as shown by `docker image inspect -f '{{.RepoDigests}}'`.
    known_versions:
      - version: v8.0.0
        checksum: sha256:0000000000000000000000000000000000000000000000000000000000000800
        url: docker.io/sigp/lighthouse@sha256:0000000000000000000000000000000000000000000000000000000000000800

health:
  healthy_expression: metrics.libp2p_peers >= 3.0
  synced_expression: metrics.sync_eth2_synced == 1.0
  height_metric: beacon_head_state_slot
  # A slot lasts 12 s, and some slots are empty.
  max_block_interval_seconds: 120
  health_wait_seconds: 120
  stable_seconds: 15
