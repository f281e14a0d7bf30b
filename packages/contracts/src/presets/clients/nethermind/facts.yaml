read:
  source: the packaging dates in nix-community/ethereum.nix@4e6ce0ae of 2026-08-22, and undated tags in its Homebrew formula
  on: 2026-12-27
tags:
  2.2.2: null
  2.2.1: null
  2.2.0: null
  2.1.0: null
  2.0.0: null
  1.39.3: 2026-08-14
  1.39.2: 2026-07-25
  1.39.1: 2026-07-16
  1.39.0: 2026-07-11
  1.38.1: 2026-06-19
latest: 2.2.2
files:
  - nethermind-2.2.2-be201120-linux-x64.zip
  - nethermind-2.2.2-be201120-linux-x64.zip.asc
  - nethermind-2.2.2-be201120-linux-arm64.zip
  - nethermind-2.2.2-be201120-linux-arm64.zip.asc
banners:
  Nethermind/v1.32.4+1c4c7c0a/linux-x64/dotnet9.0.7: 1.32.4
answers: execution
