{{- if .Values.networkPolicy.enabled }}
{{- /* Postgres, PgBouncer, Temporal, NATS, HTTPS, SMTP and OTLP. */}}
{{- $ports := list 5432 6432 7233 4222 443 465 587 4318 }}
{{- range .Values.networkPolicy.extraEgressPorts }}{{ $ports = append $ports (int .) }}{{ end }}
{{- with .Values }}
{{- range concat (list .postgres.url .postgres.directUrl .temporal.address .chains.s3.endpoint) .nats.urls }}
{{- $port := regexFind ":[0-9]+([/?]|$)" . | regexFind "[0-9]+" }}
{{- if $port }}{{ $ports = append $ports (atoi $port) }}{{ else if hasPrefix "http://" . }}{{ $ports = append $ports 80 }}{{ end }}
{{- end }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "hoodcloud.name" . }}
  labels: {{- include "hoodcloud.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "hoodcloud.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- /* Only the api has a port named http, and only the gateway one named agents. */}}
    - ports: [{ port: http }, { port: agents }]
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote .Values.networkPolicy.monitoringNamespace }} } } }]
      ports: [{ port: status }]
  egress:
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- if and .Values.chains.s3.url (not .Values.chains.s3.existingSecret) }}
    {{- /* EKS Pod Identity hands out the role's credentials here, over plain HTTP. */}}
    - to: [{ ipBlock: { cidr: 169.254.170.23/32 } }, { ipBlock: { cidr: "fd00:ec2::23/128" } }]
      ports: [{ port: 80 }]
    {{- end }}
    - ports:
        {{- range uniq $ports }}
        - port: {{ . }}
        {{- end }}
{{- end }}
