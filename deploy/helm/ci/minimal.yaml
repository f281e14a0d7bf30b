# The values that have no default. The Secrets hoodcloud and hoodcloud-gateway-tls must exist.
image: { repository: registry.example.org/hoodcloud-controlplane }
postgres: { url: "postgres://hoodcloud@postgres.databases:5432/hoodcloud" }
temporal: { address: "temporal-frontend.temporal:7233" }
