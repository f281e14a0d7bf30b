read:
  source: sigp/lighthouse@2e0eb6d1b8 of 2024-08-29
  on: 2026-12-27
tags:
  v5.3.0: 2024-08-08
  v5.2.1: 2024-06-28
  v5.2.0: 2024-06-11
  v5.1.3: 2024-03-28
  v5.1.2: 2024-03-21
  v5.1.1: 2024-03-12
  v5.1.222-exp: 2024-03-12
  v5.1.111-exp: 2024-03-12
latest: v5.3.0
files:
  - lighthouse-v5.3.0-x86_64-unknown-linux-gnu.tar.gz
  - lighthouse-v5.3.0-x86_64-unknown-linux-gnu.tar.gz.asc
  - lighthouse-v5.3.0-aarch64-unknown-linux-gnu.tar.gz
  - lighthouse-v5.3.0-aarch64-unknown-linux-gnu.tar.gz.asc
banners:
  Lighthouse/v8.3.0-rc.0-67da032/x86_64-linux: v8.3.0-rc.0
answers: beacon
