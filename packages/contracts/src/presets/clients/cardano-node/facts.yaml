read:
  source: IntersectMBO/cardano-node@0a21a7437 of 2026-07-23
  on: 2026-12-27
tags:
  11.0.1: 2026-05-04
  11.0.0: 2026-05-03
  10.7.1: 2026-04-14
  10.6.4: 2026-04-10
  master-with-ledger-fix: 2026-04-03
  10.6.3: 2026-03-30
  10.7.0: 2026-03-24
  10.6.2: 2026-02-11
  leios-prototype-demo-202511: 2025-12-03
latest: 11.0.1
files:
  - cardano-node-11.0.1-linux-amd64.tar.gz
  - cardano-node-11.0.1-linux-arm64.tar.gz
  - cardano-node-11.0.1-macos-arm64.tar.gz
  - cardano-node-11.0.1-sha256sums.txt
banners:
  cardano-node 11.0.1 - linux-x86_64 - ghc-9.6: 11.0.1
answers:
  healthy:
    /metrics: |
      cardano_node_metrics_blockNum_int 4096
      cardano_node_metrics_peerSelection_Hot_int 8
      cardano_node_metrics_blockfetchclient_blockdelay_real 0.41
  syncing:
    /metrics: |+
      cardano_node_metrics_blockNum_int 4096
      cardano_node_metrics_peerSelection_Hot_int 8

  isolated:
    /metrics: |
      cardano_node_metrics_blockNum_int 4096
      cardano_node_metrics_peerSelection_Hot_int 0
      cardano_node_metrics_blockfetchclient_blockdelay_real 0.41
