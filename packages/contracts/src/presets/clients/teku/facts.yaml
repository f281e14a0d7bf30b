read:
  source: Consensys/teku@90ed09bbc6 of 2026-08-23
  on: 2026-12-27
tags:
  26.8.0: 2026-08-10
  26.7.1: 2026-07-11
  26.7.0: 2026-07-01
  26.6.1: 2026-06-16
  26.6.0: 2026-06-11
  26.4.0: 2026-03-30
  26.3.0: 2026-03-05
  26.2.0: 2026-02-11
  v0.5.1.2: 2019-06-24
latest: 26.8.0
files:
  - teku-26.8.0.tar.gz
  - teku-26.8.0.tar.gz.sha256
banners:
  teku/v24.8.0/linux-amd64/-privatebuild: 24.8.0
answers: beacon
