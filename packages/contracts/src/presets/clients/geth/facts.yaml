ran:
  upgrade: v1.16.9 to v1.17.10 after `geth db compact` with v1.17.10, which otherwise exits on the older `--dev` data
  on: 2026-12-27
read:
  source: ethereum/go-ethereum@02b73d4ea7 of 2026-08-20
  on: 2026-12-27
tags:
  v1.17.5: 2026-07-27
  v1.17.4: 2026-06-22
  v1.17.3: 2026-05-11
  v1.17.2: 2026-03-30
  v1.17.1: 2026-03-03
  v1.17.0: 2026-02-17
  v1.16.9: 2026-02-17
  v1.16.8: 2026-01-13
latest: v1.17.5
commit8: 9621c6ad
files:
  - geth-linux-amd64-1.17.5-9621c6ad.tar.gz
  - geth-linux-amd64-1.17.5-9621c6ad.tar.gz.asc
  - geth-linux-arm64-1.17.5-9621c6ad.tar.gz
  - geth-linux-arm64-1.17.5-9621c6ad.tar.gz.asc
banners:
  Geth/v1.16.4-stable-41714b49/linux-amd64/go1.24.7: v1.16.4
answers: execution
