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
