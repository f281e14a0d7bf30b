ran:
  upgrade: v1.13.5 to a changed copy
  on: 2026-12-27
read:
  source: ava-labs/avalanchego@1cf1fc3d17 of 2026-08-22
  on: 2026-12-27
tags:
  graft/subnet-evm/v1.15.0-fuji-rc.4: 2026-07-29
  graft/evm/v1.15.0-fuji-rc.4: 2026-07-29
  graft/coreth/v1.15.0-fuji-rc.4: 2026-07-29
  v1.15.0-fuji-rc.4: 2026-07-29
  graft/subnet-evm/v1.15.0-fuji: 2026-07-21
  graft/evm/v1.15.0-fuji: 2026-07-21
  graft/coreth/v1.15.0-fuji: 2026-07-21
  v1.15.0-fuji: 2026-07-21
  v1.14.3-rc.2: 2026-05-06
  v1.14.2: 2026-03-30
  v1.14.1: 2026-01-05
latest: v1.14.2
files:
  - avalanchego-linux-amd64-v1.14.2.tar.gz
  - avalanchego-linux-amd64-v1.14.2.tar.gz.sig
  - avalanchego-linux-arm64-v1.14.2.tar.gz
  - avalanchego-linux-arm64-v1.14.2.tar.gz.sig
banners:
  avalanchego/1.14.2 [database=v1.4.5, rpcchainvm=45, commit=dba6eeb30148c9257f24a61857d178dcec798747, go=1.25.10]: v1.14.2
answers:
  healthy:
    /ext/health:
      http_status: 200
      body:
        checks:
          C: { message: { engine: { consensus: { lastAcceptedHeight: 4096 }, vm: null } } }
          bootstrapped: { message: [] }
          network: { message: { connectedPeers: 8 } }
        healthy: true
    /ext/health/readiness: { http_status: 200, body: { checks: {}, healthy: true } }
  syncing:
    /ext/health:
      http_status: 503
      body:
        checks:
          C: { message: { engine: { consensus: { lastAcceptedHeight: 4096 }, vm: null } } }
          bootstrapped: { message: [11111111111111111111111111111111LpoYY] }
          network: { message: { connectedPeers: 8 } }
        healthy: false
    /ext/health/readiness: { http_status: 503, body: { checks: {}, healthy: false } }
  isolated:
    /ext/health:
      http_status: 503
      body:
        checks:
          C: { message: { engine: { consensus: { lastAcceptedHeight: 4096 }, vm: null } } }
          bootstrapped: { message: [] }
          network: { message: { connectedPeers: 0 } }
        healthy: false
    /ext/health/readiness: { http_status: 200, body: { checks: {}, healthy: true } }
