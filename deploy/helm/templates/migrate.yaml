{{- if .Values.migrate.enabled }}
{{- $context := dict "root" . "role" "migrate" }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "hoodcloud.name" . }}-migrate
  labels: {{- include "hoodcloud.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 6
  template:
    metadata:
      labels: {{- include "hoodcloud.podLabels" $context | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- /* Failed pods stay, with their logs. */}}
      restartPolicy: Never
      {{- include "hoodcloud.pod" $context | nindent 6 }}
{{- end }}
