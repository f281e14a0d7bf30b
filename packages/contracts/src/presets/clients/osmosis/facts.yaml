read:
  source: osmosis-labs/osmosis@9829d39c16 of 2026-04-17
  on: 2026-12-27
tags:
  v31.0.2: 2026-04-22
  v31.0.1: 2026-01-27
  v31.0.0: 2025-10-27
  v31.0.0-rc1: 2025-10-23
  v31.0.0-rc0: 2025-10-16
  osmomath/v0.0.19: 2025-10-16
  osmoutils/v0.0.19: 2025-10-16
  x/epochs/v0.0.15: 2025-10-16
  v30.0.1-mempool: 2025-08-13
latest: v31.0.2
files:
  - osmosisd-31.0.2-linux-amd64
  - osmosisd-31.0.2-linux-amd64.tar.gz
  - osmosisd-31.0.2-linux-arm64
  - osmosisd-31.0.2-linux-arm64.tar.gz
  - sha256sum.txt
banners:
  31.0.2: v31.0.2
answers: comet
