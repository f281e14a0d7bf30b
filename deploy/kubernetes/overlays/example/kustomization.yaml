# Copy this directory, fill in your own names, and create the two Secrets and the volume claim that the base needs:
#   kubectl -n hoodcloud create secret generic hoodcloud --from-file=database-password --from-file=payload-key
#   hoodcloud-gateway-tls: tls.crt, tls.key, ca.crt (cert-manager makes such a Secret)
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hoodcloud
resources:
  - ../../base
  - namespace.yaml
  - chains.yaml
  - egress-ports.yaml
images:
  - { name: hoodcloud-controlplane, newName: registry.example.org/hoodcloud-controlplane, newTag: 0.4.0 }
configMapGenerator:
  - name: hoodcloud-settings
    behavior: replace
    files: [control-plane.yaml]
