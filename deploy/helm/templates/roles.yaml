{{- range $role := list "api" "gateway" "worker" "reconciler" }}
{{- $context := dict "root" $ "role" $role }}
{{- $selector := printf "%s\napp.kubernetes.io/component: %s" (include "hoodcloud.selector" $) $role }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "hoodcloud.name" $ }}-{{ $role }}
  labels:
    {{- include "hoodcloud.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
spec:
  replicas: {{ (index $.Values $role).replicas }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  {{- /* A new pod is ready before an old one stops. Old and new releases can run side by side. */}}
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  template:
    metadata:
      labels: {{- include "hoodcloud.podLabels" $context | nindent 8 }}
      {{- /* The files of the checksum are read only at start. */}}
      {{- $annotations := dict
        "checksum/files" (list $.Values.notificationChannels $.Values.downloadCredentials | toJson | sha256sum)
        "prometheus.io/scrape" "true"
        "prometheus.io/port" (ternary "8080" "9091" (eq $role "api")) }}
      annotations: {{- mergeOverwrite $annotations $.Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
      {{- include "hoodcloud.pod" $context | nindent 6 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "hoodcloud.name" $ }}-{{ $role }}
  labels: {{- include "hoodcloud.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
