read:
  source: the names of its downloads
  on: 2026-12-27
tags:
  v29.1: null
  v27.1: null
latest: v29.1
files:
  - bitcoin-29.1-x86_64-linux-gnu.tar.gz
  - bitcoin-29.1-aarch64-linux-gnu.tar.gz
  - SHA256SUMS
  - SHA256SUMS.asc
banners:
  /Satoshi:29.1.0/: v29.1
answers: bitcoin
