read:
  source: tags in its users' files and its Homebrew formula
  on: 2026-12-27
tags:
  testnet-v1.84.0: null
  mainnet-v1.83.1: null
  testnet-v1.83.1: null
  testnet-v1.83.0: null
  mainnet-v1.82.3: null
  testnet-v1.82.2: null
  testnet-v1.82.1: 2026-10-13
  mainnet-v1.81.1: null
  testnet-v1.81.1: null
  mainnet-v1.73.2: 2026-06-17
latest: mainnet-v1.83.1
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
