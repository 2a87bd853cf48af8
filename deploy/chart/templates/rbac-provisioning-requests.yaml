{{- if not .Values.observeOnly }}
# The provider provisioning-request needs to create ProvisioningRequests and their PodTemplates, and to annotate the
# pods that use them. The chart binds this role if the value provisioningRequests is true.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-provisioning-requests
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [autoscaling.x-k8s.io]
  resources: [provisioningrequests]
  verbs: [get, create, delete]
- apiGroups: [""]
  resources: [podtemplates]
  verbs: [create, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [patch]
{{- $isInUse := has "provisioning-request" (include "capmgr.needs" . | fromJson).providers }}
{{- $isKept := and $isInUse (lookup "rbac.authorization.k8s.io/v1" "ClusterRoleBinding" "" "capmgr-provisioning-requests") }}
{{- if or .Values.provisioningRequests $isKept }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capmgr-provisioning-requests
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-provisioning-requests
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
{{- end }}
{{- end }}
