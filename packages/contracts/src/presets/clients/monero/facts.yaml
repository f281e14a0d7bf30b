ran:
  upgrade: v0.18.0.0 to a changed copy
  on: 2026-12-27
read:
  source: monero-project/monero@0aa9c51bd of 2026-08-20
  on: 2026-12-27
tags:
  v0.18.5.1: 2026-07-02
  v0.18.5.0: 2026-05-04
  v0.18.4.6: 2026-02-23
  v0.18.4.5: 2026-01-04
  v0.18.4.4: 2025-11-12
  v0.18.4.3: 2025-10-07
  v0.18.4.2: 2025-08-24
  v0.18.4.1: 2025-07-16
latest: v0.18.5.1
banners:
  Monero 'Fluorine Fermi' (v0.18.4.3-release): v0.18.4.3
answers: monero
