ran:
  upgrade: v0.21.2.1 to a changed copy
  on: 2026-12-27
read:
  source: litecoin-project/litecoin@d8c8adc0b4 of 2026-05-05
  on: 2026-12-27
tags:
  v0.21.5.5: 2026-05-06
  v0.21.5.4: 2026-04-25
  v0.21.4: 2024-10-13
  v0.21.3: 2024-03-28
  v0.21.3rc3: 2024-03-20
  v0.21.3rc2: 2024-03-14
  v0.21.3rc1: 2024-03-06
  v0.21.2.2: 2023-02-24
latest: v0.21.5.5
banners:
  /LitecoinCore:0.21.4/: v0.21.4
answers: bitcoin
