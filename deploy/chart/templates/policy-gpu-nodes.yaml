{{- if include "capmgr.hasPolicies" . }}
# GPUNodes need protection, because capmgr avoids the GPUs that they report as unhealthy, and may replace those nodes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-gpu-nodes
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [capmgr.io], apiVersions: ["*"], resources: [gpunodes], operations: [CREATE, UPDATE]}
  validations:
  - expression: >-
      request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:capmgr-agent' &&
      request.userInfo.extra[?'authentication.kubernetes.io/node-name'].orValue([]) == [object.metadata.name]
    reason: Forbidden
    message: only capmgr-agent writes GPUNodes, and only that of its node
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-gpu-nodes
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-gpu-nodes
  validationActions: [Deny]
{{- end }}
