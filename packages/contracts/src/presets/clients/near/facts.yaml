read:
  source: the dates of updates in near/near-sandbox-rs@2537fd3 and near/mpc, and undated tags in its users' files
  on: 2026-12-27
tags:
  2.14.0: null
  2.13.1: 2026-07-14
  2.13.0-rc.2: null
  2.10.7: 2026-03-05
  2.10.6: 2026-02-04
  2.10.5: 2026-01-21
  2.10.4: 2026-01-14
  2.9.0: 2025-10-21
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
