apiVersion: apps/v1
kind: Deployment
metadata:
  name: hoodcloud-gateway
  labels: { app.kubernetes.io/name: hoodcloud-gateway }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: hoodcloud-gateway } }
  # A new pod is ready before an old one stops. Old and new releases can run side by side.
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hoodcloud-gateway }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9091"
    spec:
      serviceAccountName: hoodcloud
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: hoodcloud-gateway } }
      containers:
        - name: gateway
          image: hoodcloud-controlplane
          args: [gateway]
          env:
            - { name: HOODCLOUD_CONFIG, value: /etc/hoodcloud/control-plane.yaml }
            - { name: HOODCLOUD_GATEWAY_TLS_KEY, value: /run/secrets/gateway-tls/tls.key }
            - { name: HOODCLOUD_GATEWAY_TLS_CERT, value: /run/secrets/gateway-tls/tls.crt }
            - { name: HOODCLOUD_GATEWAY_TLS_CLIENT_CA, value: /run/secrets/gateway-tls/ca.crt }
          ports:
            - { name: agents, containerPort: 9090 }
            - { name: status, containerPort: 9091 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # A Service goes on sending connections for a moment after a pod was told to stop.
          lifecycle: { preStop: { exec: { command: [/usr/bin/node, -e, "setTimeout(() => {}, 5000)"] } } }
          # Without Postgres a role is unready but is not restarted: it reconnects by itself.
          startupProbe: { httpGet: { path: /health, port: status }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /readyz, port: status }, periodSeconds: 5, timeoutSeconds: 5 }
          livenessProbe:
            { httpGet: { path: /health, port: status }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 512Mi }
          volumeMounts:
            - { name: settings, mountPath: /etc/hoodcloud/control-plane.yaml, subPath: control-plane.yaml }
            - { name: chains, mountPath: /etc/hoodcloud/chains, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/hoodcloud, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            - { name: tls, mountPath: /run/secrets/gateway-tls, readOnly: true }
      volumes:
        - { name: settings, configMap: { name: hoodcloud-settings } }
        # Your chain profiles and manifests, on a volume that the pods of every role share.
        - { name: chains, persistentVolumeClaim: { claimName: hoodcloud-chains, readOnly: true } }
        - { name: secrets, secret: { secretName: hoodcloud, defaultMode: 0440 } }
        - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
        # The gateway's tls.crt and tls.key, and the ca.crt of the agents' certificates. Reloaded within seconds.
        - { name: tls, secret: { secretName: hoodcloud-gateway-tls, defaultMode: 0440 } }
---
# The gateway terminates the agents' TLS itself, so use a layer 4 load balancer or TLS passthrough.
apiVersion: v1
kind: Service
metadata: { name: hoodcloud-gateway }
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local # preserves the agents' source addresses
  selector: { app.kubernetes.io/name: hoodcloud-gateway }
  ports: [{ name: agents, port: 9090, targetPort: agents }]
