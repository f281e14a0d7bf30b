# One instance of each role, with the chain files in the release, and the database URL from an operator's Secret.
image: { repository: registry.example.org/hoodcloud-controlplane, tag: 0.4.0 }
postgres: { existingSecret: postgres-app, urlKey: uri }
temporal: { address: "temporal-frontend.temporal:7233" }
api: { replicas: 1 }
gateway: { replicas: 1, service: { type: NodePort } }
worker: { replicas: 1 }
reconciler: { replicas: 1 }
chains:
  files:
    gaia/profile.yaml: |
      chain_profile_id: gaia
      extends: cosmos-sdk
    gaia/templates/app.toml.tmpl: |
      minimum-gas-prices = "{{ .gas_prices }}"
