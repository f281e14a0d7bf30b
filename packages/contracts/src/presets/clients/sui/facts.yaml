answers:
  healthy:
    /metrics: |
      # TYPE sui_network_peers gauge
      sui_network_peers 8
      highest_known_checkpoint 4099
      last_executed_checkpoint 4096
  syncing:
    /metrics: |
      # TYPE sui_network_peers gauge
      sui_network_peers 8
      highest_known_checkpoint 9096
      last_executed_checkpoint 4096
  isolated:
    /metrics: |
      # TYPE sui_network_peers gauge
      sui_network_peers 0
      highest_known_checkpoint 4099
      last_executed_checkpoint 4096
