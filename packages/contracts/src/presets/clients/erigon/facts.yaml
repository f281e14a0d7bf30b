read:
  source: release addresses in its users' files
  on: 2026-12-27
tags:
  v3.8.2: null
  v3.5.1: null
  v3.3.9: null
  v3.0.12: null
  v3.0.0-rc3: null
  v2022.02.04: null
latest: v3.8.2
files:
  - erigon_v3.8.2_linux_amd64.tar.gz
  - erigon_v3.8.2_linux_arm64.tar.gz
  - erigon_v3.8.2_linux_amd64v2.tar.gz
  - erigon_v3.8.2_checksums.txt
banners:
  erigon/3.0.14/linux-amd64/go1.23.11: v3.0.14
answers: execution
