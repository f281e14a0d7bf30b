read:
  source: versions in its users' files
  on: 2026-12-27
tags:
  2.14.0: null
  2.13.1: null
  2.10.7: null
  2.10.6: null
latest: 2.14.0
banners:
  neard (release 2.13.1) (commit 9d05464c13dca4794c1802e11f45f163ed9936c2) (rustc 1.97.0): 2.13.1
answers:
  healthy:
    status: { chain_id: mainnet, sync_info: { latest_block_height: 4096, syncing: false } }
    network_info: { active_peers: [], num_active_peers: 8, peer_max_count: 40 }
  syncing:
    status: { chain_id: mainnet, sync_info: { latest_block_height: 4096, syncing: true } }
    network_info: { active_peers: [], num_active_peers: 8, peer_max_count: 40 }
  isolated:
    status: { chain_id: mainnet, sync_info: { latest_block_height: 4096, syncing: false } }
    network_info: { active_peers: [], num_active_peers: 0, peer_max_count: 40 }
