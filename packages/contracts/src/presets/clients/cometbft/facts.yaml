ran:
  upgrade: v0.38.17 to v0.38.21
  on: 2026-12-27
read:
  source: cometbft/cometbft@5bba72c14f of 2026-08-04
  on: 2026-12-27
tags:
  v0.39.4: 2026-07-28
  v0.40.0: 2026-07-27
  v0.38.25: 2026-07-27
  v0.38.25-rc1: 2026-07-27
  v0.38.24: 2026-07-27
  v0.38.23: 2026-05-08
  v0.39.3: 2026-05-05
  v0.39.2: 2026-05-04
  v2.0.0-rc1: 2025-06-13
  v1.0.1: 2025-02-03
  v1.0.0: 2024-12-17
latest: v0.40.0
files:
  - cometbft_0.40.0_linux_amd64.tar.gz
  - cometbft_0.40.0_linux_arm64.tar.gz
  - SHA256SUMS-0.40.0.txt
banners:
  0.38.17: v0.38.17
answers: comet
