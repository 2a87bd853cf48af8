{{- if include "capmgr.hasPolicies" . }}
# CapacityRequests need protection, because capmgr launches and terminates the instances that they name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-capacity-requests
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [capmgr.io], apiVersions: ["*"], resources: [capacityrequests, capacityrequests/status], operations: [CREATE, UPDATE]}
  validations:
  - expression: >-
      request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:capmgr' ||
      request.operation == 'UPDATE' && object.spec == oldObject.spec && object.?status == oldObject.?status
    reason: Forbidden
    message: only capmgr creates and changes CapacityRequests
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-capacity-requests
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-capacity-requests
  validationActions: [Deny]
{{- end }}
