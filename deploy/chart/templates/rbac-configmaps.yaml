{{- if (include "capmgr.needs" . | fromJson).configMaps }}
# capmgr requests only the metadata of ConfigMaps, but RBAC cannot limit it to that.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-manager-configmaps
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capmgr-manager-configmaps
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-manager-configmaps
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
{{- end }}
