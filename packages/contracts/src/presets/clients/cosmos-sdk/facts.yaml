ran:
  upgrade: between two builds of a test chain
  on: 2027-01-08
answers: comet
