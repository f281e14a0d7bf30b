read:
  source: the versions of its crate agave-validator up to 2026-10-28, which its release tags publish
  on: 2026-12-27
tags:
  v4.4.0: 2026-10-28
  v4.4.0-rc.1: 2026-10-26
  v4.5.0-alpha.4: 2026-10-26
  v4.3.2: 2026-10-15
  v4.3.1: 2026-10-13
  v4.4.0-beta.1: 2026-10-13
  v4.3.0: 2026-09-18
  v4.2.2: 2026-08-28
latest: v4.4.0
answers:
  healthy:
    getSlot: 4096
    getHealth: ok
  syncing:
    getSlot: 4096
    getHealth:
      http_status: 200
      body:
        jsonrpc: "2.0"
        id: 1
        error: { code: -32005, message: failed, data: { numSlotsBehind: 420 } }
  isolated:
    getSlot: 4096
    getHealth:
      http_status: 200
      body:
        jsonrpc: "2.0"
        id: 1
        error: { code: -32005, message: failed, data: { numSlotsBehind: null } }
