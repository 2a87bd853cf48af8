{{- if not .Values.observeOnly }}
# The provider karpenter needs to create and delete NodeClaims, and to read the objects that they are based on. The
# chart binds this role if a node group uses that provider.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-karpenter
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [karpenter.sh]
  resources: [nodeclaims]
  verbs: [list, create, delete]
- apiGroups: [karpenter.sh]
  resources: [nodepools]
  verbs: [get]
- apiGroups: [karpenter.k8s.aws]
  resources: [ec2nodeclasses]
  verbs: [get]
- apiGroups: [eks.amazonaws.com]
  resources: [nodeclasses]
  verbs: [get]
{{- if has "karpenter" (include "capmgr.needs" . | fromJson).providers }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capmgr-karpenter
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-karpenter
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
{{- end }}
{{- end }}
