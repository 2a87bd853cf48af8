# Leader election gets its own priority level in the API server, so that the Lease is renewed even while capmgr's other
# requests are queued. By default, only ServiceAccounts in kube-system get that level.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: capmgr-leader-election
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration: {name: leader-election}
  matchingPrecedence: 200
  distinguisherMethod: {type: ByUser}
  rules:
  - subjects:
    - kind: ServiceAccount
      serviceAccount: {name: capmgr, namespace: {{ .Release.Namespace }}}
    resourceRules:
    - apiGroups: [coordination.k8s.io]
      resources: [leases]
      namespaces: [{{ .Release.Namespace }}]
      verbs: [get, create, update]
