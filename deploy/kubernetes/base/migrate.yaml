# For each release: delete the previous Job, apply this one, wait, then apply the roles (docs/operations/upgrade.md).
apiVersion: batch/v1
kind: Job
metadata:
  name: hoodcloud-migrate
  labels: { app.kubernetes.io/name: hoodcloud-migrate }
spec:
  backoffLimit: 6
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: { app.kubernetes.io/name: hoodcloud-migrate }
    spec:
      restartPolicy: OnFailure
      serviceAccountName: hoodcloud
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: migrate
          image: hoodcloud-controlplane
          args: [migrate]
          env:
            - { name: HOODCLOUD_CONFIG, value: /etc/hoodcloud/control-plane.yaml }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 256Mi }
          volumeMounts:
            - { name: settings, mountPath: /etc/hoodcloud/control-plane.yaml, subPath: control-plane.yaml }
            - { name: secrets, mountPath: /run/secrets/hoodcloud, readOnly: true }
      volumes:
        - { name: settings, configMap: { name: hoodcloud-settings } }
        - { name: secrets, secret: { secretName: hoodcloud, defaultMode: 0440 } }
