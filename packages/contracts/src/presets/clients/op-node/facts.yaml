read:
  source: ethereum-optimism/optimism@d317e96c2a of 2024-10-25
  on: 2026-12-27
tags:
  proofs-tools/v1.0.0-alpha.14: 2024-10-23
  proofs-tools/v1.0.0-alpha.13: 2024-10-23
  proofs-tools/v1.0.0-alpha.12: 2024-10-23
  op-deployer/v0.0.2: 2024-10-22
  proofs-tools/v1.0.0-alpha.11: 2024-10-23
  op-deployer/v0.0.1-rc.0: 2024-10-18
  proofs-tools/v1.0.0-alpha.10: 2024-10-17
  op-conductor/v0.1.0-rc.1: 2024-10-16
  op-node/v1.9.4: 2024-10-08
  op-node/v1.9.4-rc.3: 2024-10-08
  v1.9.4: 2024-10-08
  op-node/v1.9.3: 2024-09-25
latest: op-node/v1.9.4
answers:
  healthy:
    optimism_syncStatus:
      head_l1: { number: 21000000, timestamp: 1730000000 }
      unsafe_l2: { number: 4096, timestamp: 1730000008 }
  syncing:
    optimism_syncStatus:
      head_l1: { number: 21000000, timestamp: 1730000000 }
      unsafe_l2: { number: 4096, timestamp: 1729990000 }
  isolated:
    optimism_syncStatus:
      head_l1: { number: 0, timestamp: 0 }
      unsafe_l2: { number: 4096, timestamp: 1730000008 }
