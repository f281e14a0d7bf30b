read:
  source: the packaging dates in nix-community/ethereum.nix@4e6ce0ae of 2026-08-22, its Go module, and ethereum-optimism/optimism@d317e96c2a
  on: 2026-12-27
tags:
  v1.19.6: 2026-09-04
  op-node/v1.19.5: 2026-08-20
  op-node/v1.19.4: 2026-07-31
  op-node/v1.19.3: 2026-07-21
  op-node/v1.19.0: 2026-06-02
  proofs-tools/v1.0.0-alpha.14: 2024-10-23
  op-deployer/v0.0.2: 2024-10-22
  op-node/v1.9.4: 2024-10-08
  op-node/v1.9.4-rc.3: 2024-10-08
latest: op-node/v1.19.5
answers:
  healthy:
    optimism_syncStatus:
      head_l1: { number: 21000000, timestamp: 1730000000 }
      unsafe_l2: { number: 4096, timestamp: 1730000008 }
      current_l1: { number: 20999996, timestamp: 1729999952 }
  syncing:
    optimism_syncStatus:
      head_l1: { number: 21000000, timestamp: 1730000000 }
      unsafe_l2: { number: 4096, timestamp: 1729990000 }
      current_l1: { number: 20999175, timestamp: 1729990100 }
  isolated:
    optimism_syncStatus:
      head_l1: { number: 0, timestamp: 0 }
      current_l1: { number: 0, timestamp: 0 }
      unsafe_l2: { number: 4096, timestamp: 1730000008 }
