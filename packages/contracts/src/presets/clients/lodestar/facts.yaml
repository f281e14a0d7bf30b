ran:
  upgrade: v1.5.1 to a changed launcher
  on: 2026-12-27
read:
  source: the dates on npm and in dappnode/DAppNodePackage-lodestar-generic up to 2026-07-01, and ChainSafe/lodestar@6de0736274
  on: 2026-12-27
tags:
  v1.44.0: 2026-07-01
  v1.43.0: 2026-05-20
  v1.42.0: 2026-04-13
  v1.41.1: 2026-04-01
  v1.41.0: 2026-03-19
  v1.30.0: 2025-05-14
  v1.23.0-rc.0: 2024-10-11
latest: v1.44.0
files:
  - lodestar-v1.44.0-linux-amd64.tar.gz
  - lodestar-v1.44.0-linux-arm64.tar.gz
banners:
  Lodestar/v1.51.0/7923280: v1.51.0
answers: beacon
