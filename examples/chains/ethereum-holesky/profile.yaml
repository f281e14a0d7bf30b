# geth and Lighthouse on each node. In agent.yaml, geth needs endpoints.rpc and lighthouse needs endpoints.beacon.
chain_profile_id: ethereum-holesky
node_types: [full]

# The first component gives the node's height.
binaries:
  - { name: geth, extends: geth }
  - { name: lighthouse, extends: lighthouse }
