apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get, list] }
  - { apiGroups: [""], resources: [pods, pods/log], verbs: [get] }
  {{- if not .Values.observe }}
  - { apiGroups: [apps], resources: [statefulsets], verbs: [patch] }
  # It creates pods only to pull images, and cannot delete any.
  - { apiGroups: [""], resources: [pods], verbs: [create, patch] }
  - { apiGroups: [""], resources: [pods/eviction], verbs: [create] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }} }
subjects:
  - { kind: ServiceAccount, name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }} }
{{- if not .Values.tokenSecret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
stringData:
  token: {{ required "token is required: pass the output of `hoodctl join-command --helm` with --values" .Values.token | quote }}
{{- end }}
