# Deny by default. Allowed: agents to the gateway, users to the API, Prometheus to every role, roles to their stores.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-nothing-else }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/part-of: hoodcloud } }
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-api }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: hoodcloud-api } }
  policyTypes: [Ingress]
  ingress: [{ ports: [{ port: http }] }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-agents }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: hoodcloud-gateway } }
  policyTypes: [Ingress]
  ingress: [{ ports: [{ port: agents }] }]
---
# Kubelet probes come from the node itself and need no rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-metrics }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/part-of: hoodcloud } }
  policyTypes: [Ingress]
  ingress:
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
      ports: [{ port: 9091 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-stores }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/part-of: hoodcloud } }
  policyTypes: [Egress]
  egress:
    - to: [{ namespaceSelector: {}, podSelector: { matchLabels: { k8s-app: kube-dns } } }]
      ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    # Postgres, PgBouncer, Temporal, NATS. For other ports, edit egress-ports.yaml in your overlay.
    # An S3 bucket that is read through EKS Pod Identity or an instance role needs port 80 there.
    - ports: [{ port: 5432 }, { port: 6432 }, { port: 7233 }, { port: 4222 }]
---
# Notifications and traces use HTTPS, SMTP and OTLP. The JWT issuer's keys are fetched over HTTPS.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-outside }
spec:
  podSelector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [hoodcloud-api, hoodcloud-reconciler, hoodcloud-worker] }
  policyTypes: [Egress]
  egress: [{ ports: [{ port: 443 }, { port: 465 }, { port: 587 }, { port: 4318 }] }]
---
# The gateway fetches a release once for all hosts. Without this policy, each host downloads it from its origin.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-releases }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: hoodcloud-gateway } }
  policyTypes: [Egress]
  egress: [{ ports: [{ port: 443 }] }]
