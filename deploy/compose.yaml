# The control plane on one machine: run ./compose/make-secrets.sh GATEWAY-NAME, then `docker compose up -d` (docs/operations/install.md).
name: hoodcloud

x-role: &role
  image: ${HOODCLOUD_IMAGE:-hoodcloud-controlplane:0.1.0}
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 30s
  environment: &settings
    HOODCLOUD_CONFIG: /etc/hoodcloud/control-plane.yaml
  volumes:
    - ./compose/control-plane.yaml:/etc/hoodcloud/control-plane.yaml:ro
    - ${HOODCLOUD_CHAINS:-./compose/chains}:/etc/hoodcloud/chains:ro
  secrets: [database-password, payload-key, gateway-key, gateway-cert]
  depends_on: &stores
    postgres: { condition: service_healthy }
    temporal-setup: { condition: service_completed_successfully }
    migrate: { condition: service_completed_successfully }
  logging: &logging
    driver: local
    options: { max-size: 20m, max-file: "5" }

services:
  postgres:
    image: postgres:17.6-bookworm
    command: [postgres, -c, max_connections=200] # 21 for each role, 40 for Temporal
    restart: unless-stopped
    stop_grace_period: 60s
    shm_size: 128m
    environment:
      POSTGRES_USER: hoodcloud
      POSTGRES_DB: hoodcloud
      POSTGRES_PASSWORD_FILE: /run/secrets/database-password
    secrets: [database-password]
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, hoodcloud]
      interval: 5s
      timeout: 5s
      retries: 12
      start_period: 60s
    logging: *logging
    deploy: { resources: { limits: { memory: 1g, cpus: "2" } } }

  temporal:
    image: temporalio/auto-setup:1.28.1
    restart: unless-stopped
    environment:
      DB: postgres12
      DB_PORT: "5432"
      POSTGRES_SEEDS: postgres
      POSTGRES_USER: hoodcloud
    entrypoint:
      [/bin/sh, -c, "POSTGRES_PWD=$$(cat /run/secrets/database-password) exec /etc/temporal/entrypoint.sh autosetup"]
    secrets: [database-password]
    depends_on:
      postgres: { condition: service_healthy }
    healthcheck:
      test: [CMD-SHELL, "temporal operator cluster health --address $$(hostname -i | cut -d' ' -f1):7233"]
      interval: 5s
      timeout: 10s
      retries: 24
      start_period: 120s
    logging: *logging
    deploy: { resources: { limits: { memory: 1g, cpus: "2" } } }

  # Temporal creates its namespace some time after it starts responding. An existing search attribute is not an error.
  temporal-setup:
    image: temporalio/auto-setup:1.28.1
    restart: on-failure
    entrypoint:
      - /bin/sh
      - -c
      - |
        set -e
        until temporal operator namespace describe --address temporal:7233 --namespace default >/dev/null 2>&1; do sleep 1; done
        for name in GroupID ChainProfileID RolloutID Strategy NodeID CorrelationID; do
          temporal operator search-attribute create --address temporal:7233 --namespace default --name "$$name" --type Keyword
        done
    depends_on:
      temporal: { condition: service_healthy }
    deploy: { resources: { limits: { memory: 256m, cpus: "1" } } }

  nats:
    image: nats:2.11.10-alpine
    command: [--jetstream, --store_dir, /data, --http_port, "8222"]
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    volumes: ["nats:/data"]
    healthcheck: &nats-health
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8222/healthz"]
      interval: 5s
      timeout: 5s
      retries: 12
      start_period: 10s
    logging: *logging
    deploy: { resources: { limits: { memory: 512m, cpus: "1" } } }

  migrate:
    <<: *role
    command: [migrate]
    restart: on-failure
    depends_on:
      postgres: { condition: service_healthy }
    healthcheck: { disable: true }
    deploy: { resources: { limits: { memory: 256m, cpus: "1" } } }

  api:
    <<: *role
    command: [api]
    ports: ["${HOODCLOUD_API_PORT:-127.0.0.1:8080}:8080"]
    healthcheck: &api-health
      test: [CMD, /usr/bin/node, ready.mjs, "8080"]
      interval: 15s
      timeout: 5s
      retries: 4
      start_period: 60s
    deploy: { resources: { limits: { memory: 512m, cpus: "1" } } }

  gateway:
    <<: *role
    command: [gateway]
    ports: ["${HOODCLOUD_GATEWAY_PORT:-9090}:9090"]
    healthcheck: &role-health
      test: [CMD, /usr/bin/node, ready.mjs, "9091"]
      interval: 15s
      timeout: 5s
      retries: 4
      start_period: 60s
    deploy: { resources: { limits: { memory: 512m, cpus: "1" } } }

  worker:
    <<: *role
    command: [worker]
    healthcheck: *role-health
    deploy: { resources: { limits: { memory: 1g, cpus: "2" } } }

  reconciler:
    <<: *role
    command: [reconciler]
    healthcheck: *role-health
    deploy: { resources: { limits: { memory: 512m, cpus: "1" } } }

  prometheus:
    image: prom/prometheus:v3.7.3
    command:
      [
        --config.file=/etc/prometheus/prometheus.yaml,
        --storage.tsdb.path=/prometheus,
        --storage.tsdb.retention.time=30d,
      ]
    restart: unless-stopped
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    volumes:
      - ./compose/prometheus.yaml:/etc/prometheus/prometheus.yaml:ro
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus
    healthcheck: &prometheus-health
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"]
      interval: 15s
      timeout: 5s
      retries: 8
      start_period: 30s
    logging: *logging
    deploy: { resources: { limits: { memory: 1g, cpus: "1" } } }

  grafana:
    image: grafana/grafana:12.2.1
    profiles: [monitoring]
    restart: unless-stopped
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
    secrets: [grafana-password]
    ports: ["${HOODCLOUD_GRAFANA_PORT:-127.0.0.1:3000}:3000"]
    volumes:
      - ./compose/grafana:/etc/grafana/provisioning:ro
      - ./monitoring:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    depends_on: [prometheus]
    logging: *logging
    deploy: { resources: { limits: { memory: 512m, cpus: "1" } } }

volumes:
  postgres:
  nats:
  prometheus:
  grafana:

secrets:
  database-password: { file: "${HOODCLOUD_SECRETS:-./compose/secrets}/database-password" }
  payload-key: { file: "${HOODCLOUD_SECRETS:-./compose/secrets}/payload-key" }
  gateway-key: { file: "${HOODCLOUD_SECRETS:-./compose/secrets}/gateway.key" }
  gateway-cert: { file: "${HOODCLOUD_SECRETS:-./compose/secrets}/gateway.crt" }
  grafana-password: { file: "${HOODCLOUD_SECRETS:-./compose/secrets}/grafana-password" }
