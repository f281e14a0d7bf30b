# The control plane only. You provide Postgres, Temporal and NATS (docs/operations/install.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs: { app.kubernetes.io/part-of: hoodcloud }
    includeTemplates: true
resources:
  - service-account.yaml
  - api.yaml
  - gateway.yaml
  - worker.yaml
  - reconciler.yaml
  - migrate.yaml
  - disruption-budgets.yaml
  - network-policies.yaml
configMapGenerator:
  - name: hoodcloud-settings
    files: [control-plane.yaml]
