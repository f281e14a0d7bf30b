DATABASE_URL: postgres://hoodcloud@postgres.databases:5432/hoodcloud
HOODCLOUD_DATABASE_PASSWORD_FILE: /run/secrets/hoodcloud/database-password
HOODCLOUD_PAYLOAD_KEYS_FILE: /run/secrets/hoodcloud/payload-key
TEMPORAL_ADDRESS: temporal-frontend.temporal:7233
TEMPORAL_NAMESPACE: hoodcloud
HOODCLOUD_CONFIG_DIR: /etc/hoodcloud/chains
HOODCLOUD_MANUAL_ROLLOUTS: deny
HOODCLOUD_NATS_URL: [nats://nats-0.nats.nats:4222, nats://nats-1.nats.nats:4222, nats://nats-2.nats.nats:4222]
HOODCLOUD_JWT_ISSUER: https://sso.example.org
HOODCLOUD_JWT_AUDIENCE: hoodcloud
HOODCLOUD_JWT_JWKS: https://sso.example.org/.well-known/jwks.json
