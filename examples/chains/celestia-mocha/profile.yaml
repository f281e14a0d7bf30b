# Data availability nodes of Celestia's Mocha testnet. In agent.yaml, the component needs endpoints.rpc with a read token.
chain_profile_id: celestia-mocha
extends: celestia-node
node_types: [full, bridge, light]

binaries:
  - name: celestia-node

# Template variables. A node's own variables override these.
variables:
  max_peers: "50"
