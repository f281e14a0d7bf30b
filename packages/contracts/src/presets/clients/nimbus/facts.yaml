read:
  source: the packaging dates in nix-community/ethereum.nix@4e6ce0ae of 2026-08-22, and undated tags in its users' files
  on: 2026-12-27
tags:
  nightly: null
  v26.10.2: null
  v26.10.1: null
  v26.8.0: null
  v26.7.0: 2026-08-14
  v26.5.0: 2026-07-21
  v26.3.1: 2026-03-28
  v25.12.0: 2026-01-17
latest: v26.10.2
files:
  - nimbus-eth2_Linux_amd64_26.10.2_0abc0dd0.tar.gz
  - nimbus-eth2_Linux_arm64v8_26.10.2_0abc0dd0.tar.gz
banners:
  Nimbus/v24.9.0-f54a03-stateofus: v24.9.0
answers: beacon
