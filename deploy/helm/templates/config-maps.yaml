apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hoodcloud.name" . }}-files
  labels: {{- include "hoodcloud.labels" . | nindent 4 }}
data:
  notifications.yaml: {{ dict "channels" .Values.notificationChannels | toPrettyJson | toJson }}
  download-credentials.yaml: {{ dict "download_credentials" .Values.downloadCredentials | toPrettyJson | toJson }}
{{- with .Values.chains.files }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hoodcloud.name" $ }}-chains
  labels: {{- include "hoodcloud.labels" $ | nindent 4 }}
data:
  {{- /* As JSON strings, so that a signed manifest keeps its bytes. */}}
  {{- range $path, $content := . }}
  {{ include "hoodcloud.chainFileKey" $path | quote }}: {{ toJson $content }}
  {{- end }}
{{- end }}
