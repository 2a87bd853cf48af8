{{- if include "capmgr.hasPolicies" . }}
# If kube-scheduler or a pod's creator places the pod on a GPU node, it takes capacity that was bought or freed for
# other workloads.
#
# If the rules are enforced, this policy also denies Ray pods that are created while the webhook is unavailable. KubeRay
# creates them again once the webhook is back.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-gpu-pods
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: {{ include "capmgr.failurePolicy" . }}
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}
    - {apiGroups: [apps], apiVersions: [v1], resources: [daemonsets], operations: [CREATE, UPDATE]}
  matchConditions:
  - name: not-a-mirror-pod
    expression: "!('system:nodes' in request.userInfo.groups)"
  - name: new-pods
    expression: "request.operation == 'CREATE' || dyn(object).spec.template.spec != dyn(oldObject).spec.template.spec"
  variables:
  - name: pod
    expression: "request.resource.resource == 'pods' ? dyn(object) : dyn(object).spec.template"
  - name: containers
    expression: "variables.pod.spec.containers + variables.pod.spec.?initContainers.orValue([])"
  - name: usesGPUs
    expression: >-
      variables.containers.exists(c, [c.?resources.?limits.orValue({}), c.?resources.?requests.orValue({})].exists(list,
        list.exists(name, name.startsWith('nvidia.com/') ||
          name.startsWith('deviceclass.resource.kubernetes.io/') && name.endsWith('.nvidia.com'))))
  - name: isOurs
    {{- $schedulers := (include "capmgr.config" . | fromYaml).schedulerNames | default (list "capmgr" "kai-scheduler") }}
    expression: {{ printf "variables.pod.spec.?schedulerName.orValue('') in %s" (toJson $schedulers) | quote }}
  - name: opensGPUs # Such a pod can access the GPUs of other pods.
    expression: >-
      variables.containers.exists(c, c.?env.orValue([]).exists(e,
        e.name == 'NVIDIA_VISIBLE_DEVICES' && !(e.?value.orValue('') in ['', 'none', 'void'] && !has(e.valueFrom)) &&
        e.?valueFrom.?fieldRef.?fieldPath.orValue('') != "metadata.annotations['capmgr.io/visible-gpus']"))
  - name: mayBind # Schedulers, the DaemonSet controller and administrators may bind pods.
    expression: "authorizer.group('').resource('pods').subresource('binding').namespace(request.namespace).check('create').allowed()"
  validations:
  - expression: "!variables.usesGPUs || variables.isOurs"
    reason: Forbidden
    message: "pods with GPUs are scheduled by capmgr; set schedulerName: capmgr and the label kai.scheduler/queue"
  # A policy cannot read which devices a claim requests.
  - expression: "size(variables.pod.spec.?resourceClaims.orValue([])) == 0 || variables.isOurs || variables.mayBind"
    reason: Forbidden
    message: "resource claims may request GPUs; set schedulerName: capmgr and the label kai.scheduler/queue"
  # NVIDIA's device plugin opens all GPUs of its node.
  - expression: "!variables.opensGPUs || variables.mayBind"
    reason: Forbidden
    message: NVIDIA_VISIBLE_DEVICES would open GPUs of other pods; remove it, and request nvidia.com/gpu, or a part of a GPU with the annotation gpu-fraction
  - expression: "variables.pod.spec.?nodeName.orValue('') == '' || variables.mayBind"
    reason: Forbidden
    message: you may not set nodeName, because you may not bind pods
  - expression: >-
      !variables.pod.?metadata.?ownerReferences.orValue([]).exists(o, o.kind in ['DaemonSet', 'Node']) ||
      variables.mayBind
    reason: Forbidden
    message: only the controller of DaemonSets creates their pods
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-gpu-pods
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-gpu-pods
  validationActions: {{ include "capmgr.violations" . }}
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: NotIn, values: {{ toJson (append .Values.policies.excludedNamespaces .Release.Namespace) }}}
{{- end }}
