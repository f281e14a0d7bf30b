read:
  source: cosmos/gaia@c3c08fede of 2026-08-21
  on: 2026-12-27
tags:
  v28.0.0: 2026-08-21
  v28.0.0-rc0: 2026-08-07
  v27.6.0: 2026-07-24
  v27.6.0-rc0: 2026-07-17
  v27.5.0: 2026-06-26
  v27.5.0-rc0: 2026-06-19
  v27.4.0: 2026-06-01
  v27.4.0-rc0: 2026-05-22
  v9.1.1: 2023-05-25
latest: v28.0.0
files:
  - gaiad-v28.0.0-linux-amd64
  - SHA256SUMS-v28.0.0.txt
banners:
  v28.0.0: v28.0.0
answers: comet
