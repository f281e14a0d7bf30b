read:
  source: paradigmxyz/reth@7b3432d950 of 2026-08-21
  on: 2026-12-27
tags:
  v2.5.1: 2026-08-20
  v2.5.0: 2026-08-12
  v2.4.1: 2026-07-17
  v2.4.0: 2026-07-14
  v2.3.0: 2026-06-10
  v1.11.4: 2026-04-30
  v2.2.0: 2026-04-29
  v2.1.0: 2026-04-20
  push: 2026-03-12
latest: v2.5.1
files:
  - reth-v2.5.1-x86_64-unknown-linux-gnu.tar.gz
  - reth-v2.5.1-x86_64-unknown-linux-gnu.tar.gz.asc
  - reth-v2.5.1-aarch64-unknown-linux-gnu.tar.gz
  - reth-v2.5.1-aarch64-unknown-linux-gnu.tar.gz.asc
banners:
  reth/v1.8.2-9c30bf7/x86_64-unknown-linux-gnu: v1.8.2
answers: execution
