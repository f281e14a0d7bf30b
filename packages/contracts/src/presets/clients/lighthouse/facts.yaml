read:
  source: the packaging dates in nix-community/ethereum.nix@4e6ce0ae of 2026-08-22, and sigp/lighthouse@2e0eb6d1b8
  on: 2026-12-27
tags:
  v8.2.2: 2026-08-18
  v8.2.1: 2026-07-21
  v8.2.0: 2026-06-22
  v8.1.3: 2026-03-26
  v8.1.2: 2026-03-09
  v5.3.0: 2024-08-08
  v5.1.222-exp: 2024-03-12
latest: v8.2.2
files:
  - lighthouse-v8.2.2-x86_64-unknown-linux-gnu.tar.gz
  - lighthouse-v8.2.2-x86_64-unknown-linux-gnu.tar.gz.asc
  - lighthouse-v8.2.2-aarch64-unknown-linux-gnu.tar.gz
  - lighthouse-v8.2.2-aarch64-unknown-linux-gnu.tar.gz.asc
banners:
  Lighthouse/v8.3.0-rc.0-67da032/x86_64-linux: v8.3.0-rc.0
answers: beacon
