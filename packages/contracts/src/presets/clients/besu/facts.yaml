read:
  source: besu-eth/besu@683880baa6 of 2026-08-21
  on: 2026-12-27
tags:
  26.8.0: 2026-08-18
  26.7.1: 2026-07-24
  26.7.0: 2026-07-10
  26.7.0-RC1: 2026-07-10
  26.6.1: 2026-06-12
  26.6.1-RC1: 2026-06-12
  26.6.0: 2026-05-28
  26.6.0-RC1: 2026-05-28
  24.3.0-hotfix: 2024-04-08
  "1626086821182": 2021-07-12
latest: 26.8.0
files:
  - besu-26.8.0.tar.gz
  - besu-26.8.0.tar.gz.sha256
banners:
  besu/v25.7.0/linux-x86_64/openjdk-java-21: 25.7.0
answers: execution
