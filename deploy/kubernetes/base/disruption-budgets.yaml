# A node drain evicts at most one pod of each role at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: hoodcloud-api }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: hoodcloud-api } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: hoodcloud-gateway }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: hoodcloud-gateway } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: hoodcloud-worker }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: hoodcloud-worker } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: hoodcloud-reconciler }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: hoodcloud-reconciler } }
