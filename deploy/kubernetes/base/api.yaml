apiVersion: apps/v1
kind: Deployment
metadata:
  name: hoodcloud-api
  labels: { app.kubernetes.io/name: hoodcloud-api }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: hoodcloud-api } }
  # A new pod is ready before an old one stops. Old and new releases can run side by side.
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hoodcloud-api }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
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
          labelSelector: { matchLabels: { app.kubernetes.io/name: hoodcloud-api } }
      containers:
        - name: api
          image: hoodcloud-controlplane
          args: [api]
          env:
            - { name: HOODCLOUD_CONFIG, value: /etc/hoodcloud/control-plane.yaml }
          ports:
            - { name: http, containerPort: 8080 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # A Service goes on sending connections for a moment after a pod was told to stop.
          lifecycle: { preStop: { exec: { command: [/usr/bin/node, -e, "setTimeout(() => {}, 5000)"] } } }
          # Without Postgres a role is unready but is not restarted: it reconnects by itself.
          startupProbe: { httpGet: { path: /health, port: http }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          livenessProbe:
            { httpGet: { path: /health, port: http }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 512Mi }
          volumeMounts:
            - { name: settings, mountPath: /etc/hoodcloud/control-plane.yaml, subPath: control-plane.yaml }
            - { name: chains, mountPath: /etc/hoodcloud/chains, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/hoodcloud, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: settings, configMap: { name: hoodcloud-settings } }
        # Your chain profiles and manifests, on a volume that the pods of every role share.
        - { name: chains, persistentVolumeClaim: { claimName: hoodcloud-chains, readOnly: true } }
        - { name: secrets, secret: { secretName: hoodcloud, defaultMode: 0440 } }
        # A draft's download of up to 1 GiB is kept here while it is verified.
        - { name: tmp, emptyDir: { sizeLimit: 2Gi } }
---
# Terminate TLS in front of this Service, at an Ingress or load balancer that streams responses (server-sent events).
# For uploaded binaries it must also accept request bodies of up to 1 GiB.
apiVersion: v1
kind: Service
metadata: { name: hoodcloud-api }
spec:
  selector: { app.kubernetes.io/name: hoodcloud-api }
  ports: [{ name: http, port: 80, targetPort: http, appProtocol: http }]
