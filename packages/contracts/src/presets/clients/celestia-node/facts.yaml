read:
  source: celestiaorg/celestia-node@ee6b6435e of 2026-08-20
  on: 2026-12-27
tags:
  v0.31.4: 2026-07-09
  v0.31.4-arabica: 2026-07-09
  v0.31.4-corto: 2026-07-09
  v0.31.4-mocha: 2026-07-09
  v0.31.3: 2026-06-17
  v0.31.3-arabica: 2026-06-12
  v0.31.3-mocha: 2026-06-12
  v0.31.2-arabica: 2026-06-10
  v0.v0.11.0-rc15-alpha.1: 2023-09-21
latest: v0.31.4
files:
  - celestia-node_Linux_x86_64.tar.gz
  - celestia-node_Linux_arm64.tar.gz
  - checksums.txt
banners:
  "Semantic version: v0.28.2-mocha": v0.28.2-mocha
answers:
  healthy:
    header.SyncState: { id: 7, height: 4096, from_height: 1, to_height: 4076 }
  syncing:
    header.SyncState: { id: 7, height: 4096, from_height: 1, to_height: 9000 }
  isolated:
    header.SyncState:
      id: 7
      height: 4096
      from_height: 1
      to_height: 4076
      error: context deadline exceeded
