{{- if include "capmgr.hasPolicies" . }}
# Annotations determine which shared GPUs a pod gets, and how much its queue is charged for them. Without this policy,
# users could access any GPU on the node, or pay for less than they use.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-shared-gpus
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE, UPDATE]}
  variables:
  - name: before
    expression: "request.operation == 'UPDATE' ? oldObject.metadata.?annotations.orValue({}) : {}"
  - name: after
    expression: "object.metadata.?annotations.orValue({})"
  - name: keys
    expression: >-
      ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices', 'gpu-fraction-container-name'] +
      (variables.before.map(key, key) + variables.after.map(key, key)).filter(key, key.startsWith('nvidia.com/container.'))
  # The webhook configures the container to read its GPUs from the annotation. KAI Scheduler changes that in its own
  # pods.
  - name: isPrepared
    expression: >-
      object.spec.?schedulerName.orValue('') == 'kai-scheduler' ||
      (object.spec.containers + object.spec.?initContainers.orValue([])).exists(c, c.?env.orValue([]).exists(e,
        e.name == 'NVIDIA_VISIBLE_DEVICES' &&
        e.?valueFrom.?fieldRef.?fieldPath.orValue('') == "metadata.annotations['capmgr.io/visible-gpus']"))
  - name: isOurs
    expression: "'capmgr.io/visible-gpus' in variables.before || object.spec.?schedulerName.orValue('') == 'capmgr'"
  validations:
  - expression: >-
      ['capmgr.io/gpu-groups', 'capmgr.io/visible-gpus'].all(key, variables.before[?key] == variables.after[?key] ||
        request.operation == 'CREATE' && variables.after[key] == '' && variables.isPrepared)
    reason: Forbidden
    message: only capmgr sets the annotations capmgr.io/gpu-groups and capmgr.io/visible-gpus
  - expression: >-
      request.operation == 'CREATE' || !variables.isOurs ||
      variables.keys.all(key, variables.before[?key] == variables.after[?key])
    reason: Forbidden
    message: the annotations for shared GPUs cannot be changed; delete the pod, and create it with others
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-shared-gpus
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-shared-gpus
  validationActions: [Deny]
{{- end }}
