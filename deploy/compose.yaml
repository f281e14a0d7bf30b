# The control plane on one machine: run ./compose/make-secrets.sh GATEWAY-NAME, then `docker compose up -d` (docs/operations/install.md).
name: hoodcloud

x-role: &role
  image: ${HOODCLOUD_IMAGE:-hoodcloud-controlplane:0.4.0}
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
    command: [postgres, -c, max_connections=200] # 23 for each role, 40 for Temporal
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

  # Temporal cannot skip a minor version, and the schema of 1.28, which release 0.1.0 shipped, is 1.17.
  temporal-check:
    image: postgres:17.6-bookworm
    entrypoint:
      - /bin/sh
      - -c
      - |
        set -e
        case ${TEMPORAL_VERSION:-1.32.1} in 1.29.*) exit 0 ;; esac
        export PGHOST=postgres PGUSER=hoodcloud PGPASSWORD="$$(cat /run/secrets/database-password)"
        found=$$(psql -Atc "select 1 from pg_database where datname = 'temporal'" hoodcloud)
        [ -n "$$found" ] || exit 0
        found=$$(psql -Atc "select to_regclass('schema_version')" temporal)
        [ -n "$$found" ] || exit 0
        schema=$$(psql -Atc "select curr_version from schema_version" temporal)
        [ "$$schema" = 1.17 ] || exit 0
        echo "This data is from Temporal 1.28, and was not changed. Run ./compose/upgrade-temporal.sh." >&2
        exit 28
    secrets: [database-password]
    depends_on:
      postgres: { condition: service_healthy }
    deploy: { resources: { limits: { memory: 256m, cpus: "1" } } }

  temporal-schema:
    image: temporalio/admin-tools:${TEMPORAL_VERSION:-1.32.1}
    environment: { SQL_PLUGIN: postgres12, SQL_HOST: postgres, SQL_PORT: "5432", SQL_USER: hoodcloud }
    entrypoint:
      - /bin/sh
      - -c
      - |
        set -e
        export SQL_PASSWORD="$$(cat /run/secrets/database-password)"
        for pair in temporal:temporal temporal_visibility:visibility; do
          export SQL_DATABASE="$${pair%:*}"
          temporal-sql-tool create-database
          temporal-sql-tool setup-schema -v 0.0
          temporal-sql-tool update-schema -d "/etc/temporal/schema/postgresql/v12/$${pair#*:}/versioned"
        done
    secrets: [database-password]
    depends_on:
      temporal-check: { condition: service_completed_successfully }
    deploy: { resources: { limits: { memory: 256m, cpus: "1" } } }

  temporal:
    image: temporalio/server:${TEMPORAL_VERSION:-1.32.1}
    restart: unless-stopped
    environment:
      DB: postgres12
      DB_PORT: "5432"
      POSTGRES_SEEDS: postgres
      POSTGRES_USER: hoodcloud
    entrypoint: [/bin/sh, -c, "POSTGRES_PWD=$$(cat /run/secrets/database-password) exec /etc/temporal/entrypoint.sh"]
    secrets: [database-password]
    volumes: ["./compose/temporal.yaml:/etc/temporal/config/dynamicconfig/docker.yaml:ro"]
    depends_on:
      postgres: { condition: service_healthy }
      temporal-schema: { condition: service_completed_successfully }
    healthcheck:
      test: [CMD-SHELL, "nc -z $$(hostname) 7233"]
      interval: 5s
      timeout: 10s
      retries: 24
      start_period: 120s
    logging: *logging
    deploy: { resources: { limits: { memory: 1g, cpus: "2" } } }

  # Temporal serves requests, and then a new namespace, only after some seconds. An existing search attribute is not an error.
  temporal-setup:
    image: temporalio/admin-tools:${TEMPORAL_VERSION:-1.32.1}
    restart: on-failure
    environment: { TEMPORAL_ADDRESS: "temporal:7233" }
    entrypoint:
      - /bin/sh
      - -c
      - |
        until temporal operator namespace describe --namespace default >/dev/null 2>&1; do
          temporal operator namespace create --namespace default --retention 24h || sleep 1
        done
        for name in GroupID ChainProfileID RolloutID Strategy NodeID CorrelationID; do
          until temporal operator search-attribute create --namespace default --name "$$name" --type Keyword; do sleep 1; done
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
