ran:
  upgrade: between two builds of a test chain
  on: 2026-12-27
answers: comet
