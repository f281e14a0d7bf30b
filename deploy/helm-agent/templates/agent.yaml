{{- $image := required "image.repository is required: build the image from deploy/images/Dockerfile" .Values.image.repository }}
# A StatefulSet, so that Kubernetes never runs two agents with the same records.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: 1
  serviceName: {{ .Release.Name }}
  # Otherwise an agent that cannot start would block the change that fixes it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: hoodcloud-agent
      app.kubernetes.io/instance: {{ .Release.Name }}
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: {{ .Release.Name }}
      priorityClassName: {{ .Values.priorityClassName | quote }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: agent
          image: "{{ $image }}{{ with .Values.image.digest }}@{{ . }}{{ else }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ end }}"
          command: [/usr/bin/node, --no-deprecation, /opt/hoodcloud/kubernetes-agent.mjs]
          args:
            - --namespace={{ .Release.Namespace }}
            - "--gateway={{ required "gateway is required: pass the output of `hoodctl join-command --helm` with --values" .Values.gateway }}"
            - --token-file=/run/hoodcloud/token
            - --state-dir=/var/lib/hoodcloud
            {{- with .Values.fingerprint }}
            - --fingerprint={{ . }}
            {{- end }}
            {{- if .Values.observe }}
            - --observe
            {{- end }}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: state, mountPath: /var/lib/hoodcloud }
            - { name: token, mountPath: /run/hoodcloud, readOnly: true }
      volumes:
        - name: token
          secret: { secretName: {{ .Values.tokenSecret | default .Release.Name }}, optional: true }
  volumeClaimTemplates:
    - metadata: { name: state }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size }} } }
