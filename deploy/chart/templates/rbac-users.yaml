{{- if not .Values.observeOnly }}
# This role is aggregated to the roles view, edit and admin. Queues are cluster-scoped, so reading them requires a
# ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-view
  labels: {{- include "capmgr.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [scheduling.run.ai]
  resources: [queues]
  verbs: [get, list, watch]
- apiGroups: [capmgr.io]
  resources: [capacityrequests]
  verbs: [get, list, watch]
---
# This role is aggregated only to the role admin, because queues divide the cluster among tenants.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-edit
  labels: {{- include "capmgr.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [scheduling.run.ai]
  resources: [queues]
  verbs: [create, update, patch, delete, use]
{{- end }}
