# Settings for every role; see docs/reference/configuration.md for the full list. An overlay replaces this file.
DATABASE_URL: postgres://hoodcloud@postgres:5432/hoodcloud
HOODCLOUD_DATABASE_PASSWORD_FILE: /run/secrets/hoodcloud/database-password
HOODCLOUD_PAYLOAD_KEYS_FILE: /run/secrets/hoodcloud/payload-key
TEMPORAL_ADDRESS: temporal-frontend:7233
HOODCLOUD_CONFIG_DIR: /etc/hoodcloud/chains
HOODCLOUD_MANUAL_ROLLOUTS: deny
HOODCLOUD_NATS_URL: nats://nats:4222
