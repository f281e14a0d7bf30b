# No role uses the Kubernetes API.
apiVersion: v1
kind: ServiceAccount
metadata: { name: hoodcloud }
automountServiceAccountToken: false
