read:
  source: OffchainLabs/prysm@c40b59a475 of 2026-07-01
  on: 2026-12-27
tags:
  v7.1.6: 2026-06-30
  v7.1.5: 2026-06-12
  v7.1.4: 2026-05-21
  v7.1.4-rc.3: 2026-05-21
  v7.1.4-rc.2: 2026-05-21
  v7.1.4-rc.1: 2026-05-13
  v7.1.4-rc.0: 2026-05-11
  v7.1.3: 2026-03-09
  v4.1.1-hotfix: 2024-01-10
latest: v7.1.6
files:
  - beacon-chain-v7.1.6-linux-amd64
  - beacon-chain-v7.1.6-linux-amd64.sha256
  - beacon-chain-v7.1.6-linux-amd64.sig
  - beacon-chain-v7.1.6-linux-arm64
  - beacon-chain-v7.1.6-linux-arm64.sha256
  - beacon-chain-v7.1.6-linux-arm64.sig
  - validator-v7.1.6-linux-amd64
  - validator-v7.1.6-linux-amd64.sha256
  - validator-v7.1.6-linux-amd64.sig
  - validator-v7.1.6-linux-arm64
  - validator-v7.1.6-linux-arm64.sha256
  - validator-v7.1.6-linux-arm64.sig
banners:
  Prysm/v7.3.1/96d418cd96: v7.3.1
answers: beacon
