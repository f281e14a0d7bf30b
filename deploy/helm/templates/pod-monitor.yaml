{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "hoodcloud.name" . }}
  labels:
    {{- include "hoodcloud.labels" . | nindent 4 }}
    {{- with .Values.podMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "hoodcloud.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - { port: http, path: /metrics }
    - { port: status, path: /metrics }
{{- end }}
