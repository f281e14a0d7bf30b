ran:
  upgrade: v1.5.1 to a changed launcher
  on: 2026-12-27
read:
  source: ChainSafe/lodestar@6de0736274 of 2024-10-25
  on: 2026-12-27
tags:
  v1.23.0-rc.0: 2024-10-11
  v1.22.0: 2024-09-17
  v1.22.0-rc.0: 2024-09-10
  v1.21.0: 2024-08-08
  v1.21.0-rc.5: 2024-08-06
  v1.21.0-rc.4: 2024-08-06
  v1.21.0-rc.3: 2024-08-06
  v1.21.0-rc.2: 2024-08-06
latest: v1.22.0
files:
  - lodestar-v1.22.0-linux-amd64.tar.gz
  - lodestar-v1.22.0-linux-arm64.tar.gz
banners:
  Lodestar/v1.51.0/7923280: v1.51.0
answers: beacon
