read:
  source: release addresses in its users' files
  on: 2026-12-27
tags:
  1.38.0: null
  1.35.8: null
  1.35.7: null
  1.34.0: null
  1.31.9: null
latest: 1.38.0
files:
  - nethermind-1.38.0-c07a4d65-linux-x64.zip
  - nethermind-1.38.0-c07a4d65-linux-x64.zip.asc
  - nethermind-1.38.0-c07a4d65-linux-arm64.zip
  - nethermind-1.38.0-c07a4d65-linux-arm64.zip.asc
banners:
  Nethermind/v1.32.4+1c4c7c0a/linux-x64/dotnet9.0.7: 1.32.4
answers: execution
