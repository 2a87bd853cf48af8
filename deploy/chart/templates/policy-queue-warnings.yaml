{{- if include "capmgr.hasPolicies" . }}
# This policy warns about changes to Queues that are valid but probably unintended. It never refuses a change.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-queue-warnings
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - {apiGroups: [scheduling.run.ai], apiVersions: [v2], resources: [queues], operations: [CREATE, UPDATE, DELETE]}
  validations:
  {{- range list "gpu" "cpu" "memory" }}
  - expression: >-
      request.operation == 'DELETE' || dyn(object).?spec.?resources.?{{ . }}.?limit.hasValue()
      {{- if eq . "gpu" }} || !dyn(object).?spec.?resources.?gpu.?quota.hasValue(){{ end }}
    message: spec.resources.{{ . }}.limit is not set, which allows 0 whatever the quota is; set it, to -1 for no limit
  {{- end }}
  - expression: request.operation != 'DELETE' || !dyn(oldObject).?status.?requested.hasValue()
    message: the queue has workloads; those that run go on, and the others wait until it exists again
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-queue-warnings
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-queue-warnings
  validationActions: [Warn]
{{- end }}
