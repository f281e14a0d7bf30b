{{- with .Values.api.ingress }}
{{- if .enabled }}
{{- $host := required "api.ingress.host is required" .host }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "hoodcloud.name" $ }}-api
  labels: {{- include "hoodcloud.labels" $ | nindent 4 }}
  {{- /* By default ingress-nginx refuses a body above 1 MB, and with it every uploaded binary. */}}
  {{- $uploads := dict "nginx.ingress.kubernetes.io/proxy-body-size" "1g" "nginx.ingress.kubernetes.io/proxy-request-buffering" "off" }}
  annotations: {{ merge (deepCopy .annotations) $uploads | toJson }}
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
