read:
  source: status-im/nimbus-eth2@f54a0366a of 2024-09-30
  on: 2026-12-27
tags:
  v24.9.0: 2024-09-30
  nightly: 2024-09-29
  v24.8.0: 2024-08-29
  v24.7.0: 2024-07-29
  v24.6.0: 2024-06-24
  v24.5.1: 2024-05-23
  v24.5.0: 2024-05-23
  v24.4.0: 2024-04-29
latest: v24.9.0
files:
  - nimbus-eth2_Linux_amd64_24.9.0_f54a0366.tar.gz
  - nimbus-eth2_Linux_arm64v8_24.9.0_f54a0366.tar.gz
banners:
  Nimbus/v24.9.0-f54a03-stateofus: v24.9.0
answers: beacon
