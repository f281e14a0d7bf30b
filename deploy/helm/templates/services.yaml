{{- range $role, $port := dict "api" "http" "gateway" "agents" }}
{{- $service := (index $.Values $role).service }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hoodcloud.name" $ }}-{{ $role }}
  labels: {{- include "hoodcloud.labels" $ | nindent 4 }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  {{- if eq $service.type "LoadBalancer" }}
  externalTrafficPolicy: Local # preserves the clients' source addresses
  {{- end }}
  selector:
    {{- include "hoodcloud.selector" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
  ports: [{ name: {{ $port }}, port: {{ $service.port }}, targetPort: {{ $port }} }]
{{- end }}
