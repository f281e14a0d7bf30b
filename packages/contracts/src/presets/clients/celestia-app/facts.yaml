read:
  source: celestiaorg/celestia-app@74614c2e4 of 2026-08-21
  on: 2026-12-27
tags:
  v9.0.6: 2026-08-17
  v9.0.6-arabica: 2026-08-17
  v9.0.6-corto: 2026-08-17
  v9.0.6-mocha: 2026-08-17
  v9.0.5-arabica: 2026-06-25
  v9.0.5-corto: 2026-06-25
  v9.0.4: 2026-06-13
  v9.0.4-arabica: 2026-06-13
latest: v9.0.6
files:
  - celestia-app_Linux_x86_64.tar.gz
  - celestia-app_Linux_arm64.tar.gz
  - celestia-app-standalone_Linux_x86_64.tar.gz
  - checksums.txt
banners:
  9.0.6: v9.0.6
  9.0.6-mocha: v9.0.6-mocha
answers: comet
