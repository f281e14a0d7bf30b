{{/* The pod spec of a role or of the migration. Takes `root` and `role`. */}}
{{- define "hoodcloud.pod" -}}
{{- $values := .root.Values -}}
{{- $inputs := include "hoodcloud.inputs" . | fromJson -}}
{{- $isRole := ne .role "migrate" -}}
{{- $status := ternary "http" "status" (eq .role "api") -}}
{{- if or $isRole (not $values.serviceAccount.create) -}}
serviceAccountName: {{ include "hoodcloud.serviceAccount" .root | quote }}
{{ end -}}
automountServiceAccountToken: false
enableServiceLinks: false
terminationGracePeriodSeconds: {{ ternary 60 35 (eq .role "worker") }}
securityContext: {{ toJson $values.podSecurityContext }}
{{- with $values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
{{- with index $values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
containers:
  - name: {{ .role }}
    image: {{ include "hoodcloud.image" .root | quote }}
    imagePullPolicy: {{ $values.image.pullPolicy }}
    args: [{{ .role }}]
    env:
      {{- range $name, $value := $inputs.settings }}
      {{- if $value }}
      - name: {{ $name }}
        {{- /* Kubernetes would expand $(NAME), and turn $$ into $. */}}
        value: {{ $value | replace "$" "$$" | toJson }}
      {{- end }}
      {{- end }}
      {{- if and $isRole $values.chains.s3.url $values.chains.s3.existingSecret }}
      {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
      - name: {{ . }}
        valueFrom: { secretKeyRef: { name: {{ quote $values.chains.s3.existingSecret }}, key: {{ . }} } }
      {{- end }}
      {{- end }}
      {{- range $values.extraEnv }}
      - {{ toJson . }}
      {{- end }}
    {{- if $isRole }}
    {{- with $values.envFromSecrets }}
    envFrom:
      {{- range . }}
      - secretRef: { name: {{ quote . }} }
      {{- end }}
    {{- end }}
    ports:
      - { name: {{ $status }}, containerPort: {{ ternary 8080 9091 (eq .role "api") }} }
      {{- if eq .role "gateway" }}
      - { name: agents, containerPort: 9090 }
      {{- end }}
    {{- if has .role (list "api" "gateway") }}
    {{- /* A Service goes on sending connections for a moment after a pod was told to stop. */}}
    lifecycle: { preStop: { sleep: { seconds: 5 } } }
    {{- end }}
    {{- /* Without Postgres a role is unready but is not restarted: it reconnects by itself. */}}
    startupProbe: { httpGet: { path: /health, port: {{ $status }} }, periodSeconds: 2, failureThreshold: 60 }
    readinessProbe: { httpGet: { path: /readyz, port: {{ $status }} }, periodSeconds: 5, timeoutSeconds: 5 }
    livenessProbe: { httpGet: { path: /health, port: {{ $status }} }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
    {{- end }}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: { drop: [ALL] }
    resources: {{ toJson (index $values .role).resources }}
    volumeMounts:
      - { name: tmp, mountPath: /tmp }
      {{- range $path, $volume := $inputs.volumes }}
      - { name: {{ $volume.name }}, mountPath: {{ $path }}, readOnly: true }
      {{- end }}
      {{- range $values.extraVolumeMounts }}
      - {{ toJson . }}
      {{- end }}
volumes:
  - { name: tmp, emptyDir: { sizeLimit: 2Gi } }
  {{- range $inputs.volumes }}
  - {{ toJson . }}
  {{- end }}
  {{- range $values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "hoodcloud.podLabels" -}}
{{ include "hoodcloud.labels" .root }}
app.kubernetes.io/component: {{ .role }}
{{- with .root.Values.podLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}
