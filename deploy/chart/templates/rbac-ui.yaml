# This role is for users of `capmgr status` and `capmgr ui`, which connect to the capmgr pods. It is not bound by
# default. See docs/admin/teams.md#give-a-team-access-to-capmgr.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: capmgr-ui
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
# `capmgr explain` warns if no manager is running.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [capmgr]
  verbs: [get]
---
# capmgr authenticates users by their client certificates, as the API server does. It needs to read the CA that the API
# server publishes for this purpose.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: capmgr-authentication-reader
  namespace: kube-system
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
