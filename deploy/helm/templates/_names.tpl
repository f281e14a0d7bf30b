{{/* Short enough for the longest suffix, "-reconciler", to fit in 63 characters. */}}
{{- define "hoodcloud.name" -}}
{{- $name := ternary .Release.Name (printf "%s-hoodcloud" .Release.Name) (contains "hoodcloud" .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "hoodcloud.selector" -}}
app.kubernetes.io/name: hoodcloud
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "hoodcloud.labels" -}}
{{ include "hoodcloud.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "hoodcloud.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "hoodcloud.name" .) "default" .Values.serviceAccount.create) -}}
{{- end }}

{{- define "hoodcloud.image" -}}
{{- $repository := required "image.repository is required: build the image from deploy/images/Dockerfile and push it" .Values.image.repository -}}
{{- if .Values.image.digest -}}
{{ $repository }}@{{ .Values.image.digest }}
{{- else -}}
{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}
{{- end }}

{{/* A ConfigMap's keys cannot contain a slash. The hash keeps files of the same name apart. */}}
{{- define "hoodcloud.chainFileKey" -}}
{{ sha256sum . | trunc 10 }}-{{ base . }}
{{- end }}
