{{- if include "capmgr.hasPolicies" . }}
# Warns about annotations of capmgr that are unknown or were renamed. Former names keep working.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-renamed
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups: [ray.io]
      apiVersions: [v1]
      resources: [rayclusters, rayjobs, rayservices]
      operations: [CREATE, UPDATE]
    - {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE, UPDATE]}
    - {apiGroups: [apps], apiVersions: [v1], resources: [deployments, statefulsets], operations: [CREATE, UPDATE]}
    - {apiGroups: [scheduling.run.ai], apiVersions: [v2], resources: [queues], operations: [CREATE, UPDATE]}
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}
  matchConditions:
  - name: names-capmgr
    expression: object.metadata.?annotations.orValue({}).exists(key, key.startsWith('capmgr.io/'))
  variables:
  - name: added # controllers that update the object are not told
    expression: >-
      object.metadata.annotations.filter(key, key.startsWith('capmgr.io/') &&
      (oldObject == null || !(key in oldObject.metadata.?annotations.orValue({}))))
  - name: unknown
    expression: >-
      variables.added.filter(key, !(key in {{ .Files.Get "files/annotations.txt" | trim | splitList "\n" | toJson }}))
  validations:
  - expression: size(variables.unknown) == 0
    messageExpression: >-
      'capmgr ignores unknown annotations: ' + variables.unknown.join(', ') +
      '; see https://github.com/capmgr/capmgr/blob/main/docs/labels.md'
  - expression: "!('capmgr.io/hold' in variables.added)"
    message: capmgr.io/hold was renamed to capmgr.io/admission, with the values SuspendUntilAdmitted and Immediate
  - expression: "!('capmgr.io/idle-after' in variables.added)"
    message: capmgr.io/idle-after was renamed to capmgr.io/idle-timeout
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-renamed
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-renamed
  validationActions: [Warn]
{{- end }}
