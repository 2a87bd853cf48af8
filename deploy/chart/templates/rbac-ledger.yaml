# This role covers the ledger's ConfigMaps. capmgr creates them with server-side apply, because RBAC can then restrict
# the verb create to their names.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: capmgr-ledger
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, create, patch]
  resourceNames:
  - capmgr-ledger
  {{- range $ring, $size := dict "day" 40 "month" 14 "damaged" 3 }}
  {{- range until $size }}
  - capmgr-ledger-{{ $ring }}-{{ . }}
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: capmgr-ledger
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: capmgr-ledger
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
