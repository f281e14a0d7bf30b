apiVersion: apps/v1
kind: Deployment
metadata:
  name: hoodcloud-reconciler
  labels: { app.kubernetes.io/name: hoodcloud-reconciler }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: hoodcloud-reconciler } }
  # A new pod is ready before an old one stops. Old and new releases can run side by side.
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hoodcloud-reconciler }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9091"
    spec:
      serviceAccountName: hoodcloud
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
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
          labelSelector: { matchLabels: { app.kubernetes.io/name: hoodcloud-reconciler } }
      containers:
        - name: reconciler
          image: hoodcloud-controlplane
          args: [reconciler]
          env:
            - { name: HOODCLOUD_CONFIG, value: /etc/hoodcloud/control-plane.yaml }
          ports:
            - { name: status, containerPort: 9091 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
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
      volumes:
        - { name: settings, configMap: { name: hoodcloud-settings } }
        # Your chain profiles and manifests, on a volume that the pods of every role share.
        - { name: chains, persistentVolumeClaim: { claimName: hoodcloud-chains, readOnly: true } }
        - { name: secrets, secret: { secretName: hoodcloud, defaultMode: 0440 } }
        # A draft's download of up to 1 GiB is kept here while it is verified.
        - { name: tmp, emptyDir: { sizeLimit: 2Gi } }
