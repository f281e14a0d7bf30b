# Overrides compose.yaml on hosts without registry access: every image comes from `npm run build:images`.
# Debian does not ship Grafana, so its profile has no stand-in.
x-stand-in: &stand-in
  image: hoodcloud-stand-ins:0.4.0

services:
  postgres:
    <<: *stand-in
    user: postgres
    entrypoint: [/usr/local/bin/postgres.sh]
  temporal-check:
    <<: *stand-in
  temporal-schema:
    <<: *stand-in
    entrypoint: [/bin/true] # its server uses SQLite
  temporal:
    <<: *stand-in
    user: "65532:65532"
    entrypoint: [/usr/local/bin/temporal.sh]
    volumes: ["temporal:/data"]
    healthcheck:
      test: [CMD-SHELL, "busybox nc -w 2 127.0.0.1 7233 </dev/null"]
  temporal-setup:
    <<: *stand-in
    entrypoint: [/bin/true] # its server is started with the search attributes
  nats:
    <<: *stand-in
    user: "65532:65532"
    entrypoint: [nats-server]
    healthcheck:
      test: [CMD, busybox, wget, -q, -O, /dev/null, "http://127.0.0.1:8222/healthz"]
  prometheus:
    <<: *stand-in
    user: "65532:65532"
    entrypoint: [prometheus]
    healthcheck:
      test: [CMD, busybox, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"]

volumes:
  temporal:
