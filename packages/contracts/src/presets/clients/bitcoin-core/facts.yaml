read:
  source: the announcements in bitcoin-core/bitcoincore.org@776e5acd of 2026-05-05
  on: 2026-12-27
tags:
  v31.0: 2026-04-19
  v28.4: 2026-03-18
  v29.3: 2026-02-10
  v30.2: 2026-01-10
  v30.1: 2026-01-02
  v28.3: 2025-10-17
  v29.2: 2025-10-14
  v30.0: 2025-10-10
  v29.1: 2025-09-04
latest: v31.0
files:
  - bitcoin-31.0-x86_64-linux-gnu.tar.gz
  - bitcoin-31.0-aarch64-linux-gnu.tar.gz
  - SHA256SUMS
  - SHA256SUMS.asc
banners:
  /Satoshi:29.1.0/: v29.1
answers: bitcoin
