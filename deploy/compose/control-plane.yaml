# Settings for every role in compose.yaml. See docs/reference/configuration.md for the full list.
DATABASE_URL: postgres://hoodcloud@postgres:5432/hoodcloud
HOODCLOUD_DATABASE_PASSWORD_FILE: /run/secrets/database-password
HOODCLOUD_PAYLOAD_KEYS_FILE: /run/secrets/payload-key
TEMPORAL_ADDRESS: temporal:7233
HOODCLOUD_CONFIG_DIR: /etc/hoodcloud/chains
HOODCLOUD_MANUAL_ROLLOUTS: deny
HOODCLOUD_NATS_URL: nats://nats:4222
HOODCLOUD_GATEWAY_TLS_KEY: /run/secrets/gateway-key
HOODCLOUD_GATEWAY_TLS_CERT: /run/secrets/gateway-cert
