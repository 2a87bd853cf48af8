{{- if include "capmgr.hasPolicies" . }}
# Controllers create pods for owners that were checked when their users created them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-use-all
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [scheduling.run.ai]
  resources: [queues]
  verbs: [use]
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capmgr-use-all
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-use-all
subjects:
- kind: Group
  apiGroup: rbac.authorization.k8s.io
  name: system:serviceaccounts:kube-system
- kind: ServiceAccount
  name: {{ .Values.kuberay.serviceAccount.name }}
  namespace: {{ .Values.kuberay.serviceAccount.namespace }}
---
# The default queue and the default priority class are open to all users.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-use-defaults
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  resourceNames: [train]
  verbs: [use]
{{- $configured := (include "capmgr.config" . | fromYaml).defaultQueue }}
{{- /* Workloads without a label get the configured default queue anyway, and KAI Scheduler's examples name it explicitly. */}}
{{- with list (ternary "default" "" .Values.defaultQueue) $configured | compact | uniq }}
- apiGroups: [scheduling.run.ai]
  resources: [queues]
  resourceNames: [{{ range $k, $name := . }}{{ if $k }}, {{ end }}{{ toYaml $name }}{{ end }}]
  verbs: [use]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capmgr-use-defaults
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-use-defaults
subjects:
- kind: Group
  apiGroup: rbac.authorization.k8s.io
  name: system:authenticated
{{- end }}
