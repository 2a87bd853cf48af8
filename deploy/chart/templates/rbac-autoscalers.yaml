{{- if not .Values.observeOnly }}
# capmgr looks for these objects to find out whether the cluster has an autoscaler that adds nodes for pending pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-find-autoscalers
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [karpenter.sh]
  resources: [nodepools]
  verbs: [list]
# NodeClaims say which nodes have drifted, and when a drain deletes the pods that capmgr has protected.
- apiGroups: [karpenter.sh]
  resources: [nodeclaims]
  verbs: [list]
# Cluster Autoscaler may run in any namespace. This rule allows only lists that select the ConfigMap by its name.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [cluster-autoscaler-status]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capmgr-find-autoscalers
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-find-autoscalers
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
{{- end }}
