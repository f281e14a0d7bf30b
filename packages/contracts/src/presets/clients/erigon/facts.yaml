read:
  source: the packaging dates in nix-community/ethereum.nix@4e6ce0ae of 2026-08-22, and undated tags in its users' files
  on: 2026-12-27
tags:
  v3.8.2: null
  v3.5.5: 2026-08-14
  v3.5.4: 2026-07-29
  v3.5.3: 2026-07-24
  v3.5.2: 2026-07-14
  v3.5.1: 2026-07-11
  v3.5.0: 2026-06-26
  v3.0.0-rc3: null
  2.60.7: null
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
