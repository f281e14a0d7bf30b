# The chart creates no Secret. Every `…Secret` value names one that exists in the release's namespace.
# ci/ holds complete examples.

image:
  repository: "" # required; build it from deploy/images/Dockerfile
  tag: "" # defaults to the chart's appVersion
  digest: "" # sha256:…; takes precedence over the tag
  pullPolicy: IfNotPresent
imagePullSecrets: [] # names

postgres:
  url: "" # without the password, such as postgres://hoodcloud@db:5432/hoodcloud?sslmode=verify-full
  directUrl: "" # Postgres itself, if `url` is a pooler in transaction mode
  existingSecret: hoodcloud # empty if the server needs no password
  passwordKey: database-password
  urlKey: "" # a key of that Secret with the whole URL, in place of `url` and `passwordKey`

# Encrypts stored commands: `openssl rand -base64 32`. Keep a copy with your backups.
payloadKeys:
  existingSecret: hoodcloud
  key: payload-key

temporal:
  address: "" # required; host:port
  namespace: default
  apiKey: { existingSecret: "", key: api-key }
  tls:
    enabled: false # an API key or any value below turns it on too
    caSecret: "" # ca.crt
    clientCertSecret: "" # tls.crt and tls.key
    serverName: ""

nats:
  urls: [] # optional; nats:// or tls://, without passwords
  credentials: { existingSecret: "", key: nats.creds }
  tls:
    caSecret: "" # ca.crt
    clientCertSecret: "" # tls.crt and tls.key

# ca.crt of a private CA that signed Postgres, the S3 server, the OIDC provider or a webhook receiver.
trustedCaSecret: ""

# Chain profiles, templates and manifests. Use at most one of files, existingConfigMap, existingClaim and s3.url.
chains:
  files: {} # path in the config directory, such as gaia/profile.yaml → its content; 1 MiB in all
  existingConfigMap: ""
  paths: {} # for existingConfigMap: its key → path in the config directory
  existingClaim: "" # a volume that every role can mount
  s3:
    url: "" # s3://BUCKET/PREFIX
    endpoint: "" # for a server other than AWS
    region: ""
    # AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Leave it empty to use the service account's role, through a web
    # identity or EKS Pod Identity. The node's instance role also needs port 80 in networkPolicy.extraEgressPorts.
    existingSecret: ""

manualRollouts: deny # `allow` accepts a URL and checksum without a manifest
notificationChannels: [] # the `channels` of notifications.yaml
downloadCredentials: [] # the `download_credentials` for private release hosts
envFromSecrets: [] # Secrets whose keys become environment variables, for `{ env: NAME }` in the two lists above
settings: {} # any other setting by name, such as HOODCLOUD_LOG_LEVEL; see docs/reference/configuration.md

api:
  replicas: 2
  resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 512Mi } }
  service: { type: ClusterIP, port: 80, annotations: {} }
  ingress: # its controller must not buffer responses, because events are streamed
    enabled: false
    className: ""
    host: ""
    tlsSecret: ""
    annotations: {}

gateway:
  replicas: 2
  address: "" # host:port that hosts dial, for join commands; defaults to the certificate's first name and 9090
  resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 512Mi } }
  service: { type: LoadBalancer, port: 9090, annotations: {} } # anything in front of it must pass TLS through
  tls:
    existingSecret: hoodcloud-gateway-tls # tls.crt and tls.key; reloaded within seconds
    privateCa: false # the Secret's ca.crt signed the certificate, and join commands pin it
    requireClientCertificates: false # verifies agents with the Secret's ca.crt

worker:
  replicas: 2
  resources: { requests: { cpu: 250m, memory: 384Mi }, limits: { memory: 1Gi } }

reconciler:
  replicas: 2
  resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 512Mi } }

migrate:
  enabled: true # a hook that runs before each install and upgrade
  resources: { requests: { cpu: 100m, memory: 128Mi }, limits: { memory: 256Mi } }

serviceAccount:
  create: true
  name: "" # defaults to the release's full name
  annotations: {}

networkPolicy:
  enabled: true
  monitoringNamespace: monitoring
  # Besides DNS, HTTPS, SMTP, OTLP, the usual ports of the data stores and those in the addresses above.
  extraEgressPorts: []

podMonitor: { enabled: false, labels: {} } # needs the Prometheus operator

fullnameOverride: ""
podAnnotations: {}
podLabels: {}
podSecurityContext: # on OpenShift, set the three IDs to null
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: { type: RuntimeDefault }
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
extraEnv: [] # as in a container, such as HTTPS_PROXY
extraVolumes: []
extraVolumeMounts: []
