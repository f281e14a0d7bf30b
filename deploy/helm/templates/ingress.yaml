{{- with .Values.api.ingress }}
{{- if .enabled }}
{{- $host := required "api.ingress.host is required" .host }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "hoodcloud.name" $ }}-api
  labels: {{- include "hoodcloud.labels" $ | nindent 4 }}
  annotations: {{ toJson .annotations }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .tlsSecret }}
  tls: [{ hosts: [{{ quote $host }}], secretName: {{ quote . }} }]
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ include "hoodcloud.name" $ }}-api, port: { name: http } } }
{{- end }}
{{- end }}
