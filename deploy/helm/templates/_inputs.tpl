{{/*
What one role reads, as JSON: `settings` by name, and `volumes` by mount path. A role gets only the secrets that it uses.
The migration runs before the release's other objects exist, so it must not refer to any of them.
*/}}
{{- define "hoodcloud.inputs" -}}
{{- $values := .root.Values -}}
{{- $name := include "hoodcloud.name" .root -}}
{{- $inputs := dict "settings" (dict "HOODCLOUD_CONFIG_DIR" "/etc/hoodcloud/chains") "volumes" dict -}}
{{- $set := $inputs.settings -}}

{{- with $values.postgres -}}
  {{- if and .urlKey .url -}}{{- fail "set postgres.url or postgres.urlKey, not both" -}}{{- end -}}
  {{- if .urlKey -}}
    {{- $secret := required "postgres.urlKey needs postgres.existingSecret" .existingSecret -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "postgres" $secret (dict "DATABASE_URL_FILE" .urlKey)) -}}
  {{- else -}}
    {{- $_ := set $set "DATABASE_URL" (required "postgres.url or postgres.urlKey is required" .url) -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "postgres" .existingSecret (dict "HOODCLOUD_DATABASE_PASSWORD_FILE" .passwordKey)) -}}
  {{- end -}}
  {{- $_ := set $set "HOODCLOUD_DATABASE_DIRECT_URL" .directUrl -}}
{{- end -}}
{{- include "hoodcloud.secretFiles" (list $inputs "trusted-ca" $values.trustedCaSecret (dict "NODE_EXTRA_CA_CERTS" "ca.crt")) -}}

{{- if ne .role "migrate" -}}
  {{- $_ := set $set "HOODCLOUD_MANUAL_ROLLOUTS" $values.manualRollouts -}}
  {{- include "hoodcloud.secretFiles" (list $inputs "payload" $values.payloadKeys.existingSecret (dict "HOODCLOUD_PAYLOAD_KEYS_FILE" $values.payloadKeys.key)) -}}
  {{- include "hoodcloud.chainInputs" (list $inputs $name $values.chains) -}}
  {{- with $values.nats -}}
    {{- $_ := set $set "HOODCLOUD_NATS_URL" (join "," .urls) -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "nats" .credentials.existingSecret (dict "HOODCLOUD_NATS_CREDENTIALS" .credentials.key)) -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "nats-ca" .tls.caSecret (dict "HOODCLOUD_NATS_CA" "ca.crt")) -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "nats-client" .tls.clientCertSecret (dict "HOODCLOUD_NATS_CERT" "tls.crt" "HOODCLOUD_NATS_KEY" "tls.key")) -}}
  {{- end -}}
  {{- $_ = set $inputs.volumes "/etc/hoodcloud/files" (dict "name" "files" "configMap" (dict "name" (printf "%s-files" $name))) -}}
{{- end -}}

{{- if has .role (list "worker" "reconciler") -}}
  {{- with $values.temporal -}}
    {{- $_ := set $set "TEMPORAL_ADDRESS" (required "temporal.address is required" .address) -}}
    {{- $_ = set $set "TEMPORAL_NAMESPACE" .namespace -}}
    {{- $_ = set $set "TEMPORAL_TLS" (ternary "true" "" .tls.enabled) -}}
    {{- $_ = set $set "TEMPORAL_TLS_SERVER_NAME" .tls.serverName -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "temporal" .apiKey.existingSecret (dict "TEMPORAL_API_KEY_FILE" .apiKey.key)) -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "temporal-ca" .tls.caSecret (dict "TEMPORAL_TLS_SERVER_CA_CERT_PATH" "ca.crt")) -}}
    {{- include "hoodcloud.secretFiles" (list $inputs "temporal-client" .tls.clientCertSecret (dict "TEMPORAL_TLS_CLIENT_CERT_PATH" "tls.crt" "TEMPORAL_TLS_CLIENT_KEY_PATH" "tls.key")) -}}
  {{- end -}}
{{- end -}}

{{- if eq .role "gateway" -}}
  {{- $files := dict "HOODCLOUD_GATEWAY_TLS_CERT" "tls.crt" "HOODCLOUD_GATEWAY_TLS_KEY" "tls.key" -}}
  {{- $_ := set $set "HOODCLOUD_GATEWAY_ADDRESS" $values.gateway.address -}}
  {{- if $values.gateway.tls.privateCa -}}{{- $_ := set $files "HOODCLOUD_GATEWAY_TLS_CA" "ca.crt" -}}{{- end -}}
  {{- if $values.gateway.tls.requireClientCertificates -}}{{- $_ := set $files "HOODCLOUD_GATEWAY_TLS_CLIENT_CA" "ca.crt" -}}{{- end -}}
  {{- include "hoodcloud.secretFiles" (list $inputs "gateway-tls" $values.gateway.tls.existingSecret $files) -}}
{{- end -}}
{{- if and (eq .role "reconciler") $values.notificationChannels -}}
  {{- $_ := set $set "HOODCLOUD_NOTIFICATIONS_FILE" "/etc/hoodcloud/files/notifications.yaml" -}}
{{- end -}}
{{- if and (has .role (list "api" "gateway")) $values.downloadCredentials -}}
  {{- $_ := set $set "HOODCLOUD_DOWNLOAD_CREDENTIALS_FILE" "/etc/hoodcloud/files/download-credentials.yaml" -}}
{{- end -}}

{{- if ne .role "migrate" -}}
  {{- range $setting, $value := $values.settings -}}
    {{- /* Helm reads numbers as floats, and would print a million as 1e+06. */ -}}
    {{- $text := kindIs "string" $value | ternary $value (toJson $value) -}}
    {{- if kindIs "slice" $value -}}{{- $text = join "," $value -}}{{- end -}}
    {{- $_ := set $set $setting $text -}}
  {{- end -}}
{{- end -}}
{{- toJson $inputs -}}
{{- end }}

{{/* Mounts some keys of a Secret, if one is named, and points a setting at each. Arguments: inputs, volume, Secret, setting → key. */}}
{{- define "hoodcloud.secretFiles" -}}
{{- $inputs := index . 0 -}}
{{- $directory := printf "/run/secrets/%s" (index . 1) -}}
{{- if index . 2 -}}
  {{- $items := list -}}
  {{- range $setting, $key := index . 3 -}}
    {{- $items = append $items (dict "key" $key "path" $key) -}}
    {{- $_ := set $inputs.settings $setting (printf "%s/%s" $directory $key) -}}
  {{- end -}}
  {{- $secret := dict "secretName" (index . 2) "items" (uniq $items) "defaultMode" 0440 -}}
  {{- $_ := set $inputs.volumes $directory (dict "name" (index . 1) "secret" $secret) -}}
{{- end -}}
{{- end }}

{{/* The source of chain files. Arguments: inputs, the release's full name, the `chains` values. */}}
{{- define "hoodcloud.chainInputs" -}}
{{- $inputs := index . 0 -}}
{{- $chains := index . 2 -}}
{{- if gt (len (compact (list $chains.files $chains.existingConfigMap $chains.existingClaim $chains.s3.url))) 1 -}}
  {{- fail "set only one of chains.files, chains.existingConfigMap, chains.existingClaim and chains.s3.url" -}}
{{- end -}}
{{- if $chains.s3.url -}}
  {{- $_ := unset $inputs.settings "HOODCLOUD_CONFIG_DIR" -}}
  {{- $_ = set $inputs.settings "HOODCLOUD_CONFIG_S3_URL" $chains.s3.url -}}
  {{- $_ = set $inputs.settings "HOODCLOUD_CONFIG_S3_ENDPOINT" $chains.s3.endpoint -}}
  {{- $_ = set $inputs.settings "AWS_REGION" $chains.s3.region -}}
{{- else -}}
  {{- $volume := dict "name" "chains" -}}
  {{- $items := list -}}
  {{- if $chains.existingClaim -}}
    {{- $_ := set $volume "persistentVolumeClaim" (dict "claimName" $chains.existingClaim "readOnly" true) -}}
  {{- else if $chains.existingConfigMap -}}
    {{- if not $chains.paths -}}{{- fail "chains.existingConfigMap needs chains.paths, because its keys cannot name directories" -}}{{- end -}}
    {{- range $key, $path := $chains.paths -}}{{- $items = append $items (dict "key" $key "path" $path) -}}{{- end -}}
    {{- $_ := set $volume "configMap" (dict "name" $chains.existingConfigMap "items" $items) -}}
  {{- else if $chains.files -}}
    {{- range $path, $_ := $chains.files -}}
      {{- $items = append $items (dict "key" (include "hoodcloud.chainFileKey" $path) "path" $path) -}}
    {{- end -}}
    {{- /* Optional, so that a pod of the previous revision still starts after a file was removed. */ -}}
    {{- $_ := set $volume "configMap" (dict "name" (printf "%s-chains" (index . 1)) "items" $items "optional" true) -}}
  {{- else -}}
    {{- $_ := set $volume "emptyDir" dict -}}
  {{- end -}}
  {{- $_ := set $inputs.volumes "/etc/hoodcloud/chains" $volume -}}
{{- end -}}
{{- end }}
