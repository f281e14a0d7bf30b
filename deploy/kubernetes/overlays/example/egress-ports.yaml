# Ports that the roles may reach in addition to those of the base, which are 5432, 6432, 7233, 4222, 443, 465, 587 and 4318.
# Policies add up, so list only your own. Never leave `ports` empty: that allows every port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: hoodcloud-egress-ports }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/part-of: hoodcloud } }
  policyTypes: [Egress]
  egress: []
  # egress:
  #   - ports: [{ port: 25060 }] # a managed Postgres
