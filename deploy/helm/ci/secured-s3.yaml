# TLS to every data store, chain files from S3, an Ingress, single sign-on and notifications.
image: { repository: registry.example.org/hoodcloud-controlplane }
imagePullSecrets: [registry]
postgres:
  url: postgres://hoodcloud@pgbouncer.example.org:25061/hoodcloud?sslmode=verify-full
  directUrl: postgres://hoodcloud@postgres.example.org:25060/hoodcloud?sslmode=verify-full
trustedCaSecret: private-ca
temporal:
  address: temporal.example.org:7233
  namespace: hoodcloud
  apiKey: { existingSecret: temporal }
  tls: { caSecret: private-ca, clientCertSecret: temporal-client, serverName: temporal.example.org }
nats:
  urls: ["tls://nats-0.example.org:4222", "tls://nats-1.example.org:4222"]
  credentials: { existingSecret: nats }
  tls: { caSecret: private-ca, clientCertSecret: nats-client }
chains:
  s3: { url: "s3://config/chains", endpoint: "https://s3.example.org:9000", region: eu-central-1, existingSecret: s3 }
api:
  ingress: { enabled: true, className: traefik, host: hoodcloud.example.org, tlsSecret: hoodcloud-api-tls }
gateway:
  address: gateway.example.org:9090
  tls: { privateCa: true, requireClientCertificates: true }
notificationChannels:
  - { name: ops, type: slack, url: { env: OPS_SLACK_URL } }
downloadCredentials:
  - { url_prefix: "https://releases.example.org", token: { env: RELEASES_TOKEN } }
envFromSecrets: [hoodcloud-tokens]
settings:
  HOODCLOUD_JWT_ISSUER: https://sso.example.org
  HOODCLOUD_JWT_AUDIENCE: hoodcloud
  HOODCLOUD_JWT_JWKS: https://sso.example.org/.well-known/jwks.json
  HOODCLOUD_API_REQUESTS_PER_MINUTE: 1000000
networkPolicy: { extraEgressPorts: [3128] }
podLabels: { team: nodes }
tolerations: [{ key: dedicated, operator: Exists }]
