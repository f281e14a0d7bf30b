read:
  source: paritytech/release-registry@97fc1b1 of 2026-07-30
  on: 2026-12-27
tags:
  polkadot-stable2603-5: 2026-07-30
  polkadot-stable2606: 2026-07-06
  polkadot-stable2603-4: 2026-06-29
  polkadot-stable2512-6: 2026-06-17
  polkadot-stable2509-9: 2026-06-11
  polkadot-stable2506-12: 2026-06-10
  polkadot-stable2603-3: 2026-05-28
  polkadot-stable2512-5: 2026-05-21
  polkadot-stable2509-8: 2026-05-15
  polkadot-stable2603-2: 2026-05-08
  polkadot-stable2506-11: 2026-05-07
  polkadot-stable2603-1: 2026-05-04
  polkadot-stable2512-2: 2026-02-23
  polkadot-stable2512-1: 2026-01-26
  polkadot-v1.14.1: 2024-07-18
latest: polkadot-stable2606
files:
  - polkadot
  - polkadot.asc
  - polkadot.sha256
  - polkadot-prepare-worker
  - polkadot-prepare-worker.asc
  - polkadot-prepare-worker.sha256
  - polkadot-execute-worker
  - polkadot-execute-worker.asc
  - polkadot-execute-worker.sha256
banners:
  1.16.0-87971b3e927: polkadot-stable2409
  1.21.2: polkadot-stable2512-2
answers:
  healthy:
    system_health: { peers: 8, isSyncing: false, shouldHavePeers: true }
    chain_getHeader: { number: "0x1000", digest: { logs: [] } }
  syncing:
    system_health: { peers: 8, isSyncing: true, shouldHavePeers: true }
    chain_getHeader: { number: "0x1000", digest: { logs: [] } }
  isolated:
    system_health: { peers: 0, isSyncing: false, shouldHavePeers: true }
    chain_getHeader: { number: "0x1000", digest: { logs: [] } }
