{{- if not .Values.observeOnly }}
# This role covers the ConfigMap that preserves capmgr's state across restarts. RBAC cannot restrict the verb create to
# a name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: capmgr-state
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [capmgr-state]
  verbs: [get, update]
# Earlier versions used this name for the ConfigMap.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [capmgr-memory]
  verbs: [get]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: capmgr-state
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: capmgr-state
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
{{- end }}
