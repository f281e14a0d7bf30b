{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "hoodcloud.serviceAccount" . | quote }}
  labels: {{- include "hoodcloud.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
automountServiceAccountToken: false # no role uses the Kubernetes API
{{- end }}
