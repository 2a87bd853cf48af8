{{- if include "capmgr.hasPolicies" . }}
# Users need the verb "use" on the queue and on the priority class of a workload. Without this check, they could use the
# quota of other teams and preempt their workloads.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-queues
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: {{ include "capmgr.failurePolicy" . }}
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods, replicationcontrollers], operations: [CREATE, UPDATE]}
    - {apiGroups: [apps], apiVersions: [v1], resources: [deployments, replicasets, statefulsets, daemonsets], operations: [CREATE, UPDATE]}
    - {apiGroups: [batch], apiVersions: [v1], resources: [jobs, cronjobs], operations: [CREATE, UPDATE]}
    - {apiGroups: [ray.io], apiVersions: ["*"], resources: [rayclusters, rayjobs, rayservices, raycronjobs], operations: [CREATE, UPDATE]}
    - {apiGroups: [autoscaling.x-k8s.io], apiVersions: ["*"], resources: [capacitybuffers], operations: [CREATE, UPDATE]}
    {{- range include "capmgr.workloadResources" . | fromYamlArray }}
    - {apiGroups: [{{ .apiGroup }}], apiVersions: ["*"], resources: [{{ join ", " .resources }}], operations: [CREATE, UPDATE]}
    {{- end }}
  variables:
  - name: versions # An update is checked only if it changes a field that this policy covers.
    expression: "[dyn(object), request.operation == 'UPDATE' ? dyn(oldObject) : dyn({})]"
  - name: rayGroups # For each version, this lists the head and the worker groups.
    expression: >-
      variables.versions.map(o, [
        o.?spec.?headGroupSpec, o.?spec.?rayClusterSpec.?headGroupSpec, o.?spec.?rayClusterConfig.?headGroupSpec,
        o.?spec.?jobTemplate.?rayClusterSpec.?headGroupSpec, o.?spec.?jobTemplate.?spec.?rayClusterSpec.?headGroupSpec
      ].map(g, g.orValue(dyn({}))) +
        o.?spec.?workerGroupSpecs.orValue([]) + o.?spec.?rayClusterSpec.?workerGroupSpecs.orValue([]) +
        o.?spec.?rayClusterConfig.?workerGroupSpecs.orValue([]) +
        o.?spec.?jobTemplate.?rayClusterSpec.?workerGroupSpecs.orValue([]) +
        o.?spec.?jobTemplate.?spec.?rayClusterSpec.?workerGroupSpecs.orValue([]))
  - name: sparkRoles
    expression: "variables.versions.map(o, [o.?spec.?driver, o.?spec.?executor].map(r, r.orValue(dyn({}))))"
  # For each version, this lists the object itself and the templates of the pods that controllers create for it. KubeRay
  # also copies the labels field of a group to its pods, so the group is treated as pod metadata too.
  - name: templates
    expression: >-
      [0, 1].map(k, [
        optional.of(variables.versions[k]), variables.versions[k].?spec.?template,
        variables.versions[k].?spec.?jobTemplate, variables.versions[k].?spec.?jobTemplate.?spec.?template,
        variables.versions[k].?spec.?leaderWorkerTemplate.?leaderTemplate,
        variables.versions[k].?spec.?leaderWorkerTemplate.?workerTemplate
      ] + variables.versions[k].?spec.?replicatedJobs.orValue([]).map(j, j.?template) +
        variables.versions[k].?spec.?replicatedJobs.orValue([]).map(j, j.?template.?spec.?template) +
        variables.sparkRoles[k].map(r, r.?template) +
        variables.sparkRoles[k].map(r, optional.of(dyn({'metadata': r, 'spec': r}))) +
        variables.rayGroups[k].map(g, g.?template) +
        variables.rayGroups[k].filter(g, has(g.labels)).map(g, optional.of(dyn({'metadata': g}))))
  # For each version, this lists the pod templates of a Kubeflow job. They have no order, because they are the values of
  # a map.
  - name: replicaTemplates
    expression: >-
      variables.versions.map(o, o.?spec.?pytorchReplicaSpecs.or(o.?spec.?tfReplicaSpecs).or(o.?spec.?jaxReplicaSpecs)
        .or(o.?spec.?xgbReplicaSpecs).or(o.?spec.?mpiReplicaSpecs).orValue(dyn({})))
        .map(specs, specs.map(role, specs[role].?template))
  - name: replicaQueues
    expression: >-
      variables.replicaTemplates.map(v,
        v.map(t, t.?metadata.?labels[?'kai.scheduler/queue'].orValue('')) +
        v.map(t, t.?metadata.?labels[?'runai/queue'].orValue('')))
  - name: replicaClasses
    expression: >-
      variables.replicaTemplates.map(v,
        v.map(t, t.?metadata.?labels[?'priorityClassName'].orValue('')) +
        v.map(t, t.?metadata.?labels[?'ray.io/priority-class-name'].orValue('')) +
        v.map(t, t.?spec.?priorityClassName.orValue('')))
  - name: queues
    expression: >-
      [0, 1].map(k,
        variables.templates[k].map(t, t.?metadata.?labels[?'kai.scheduler/queue'].orValue('')) +
        variables.templates[k].map(t, t.?metadata.?labels[?'runai/queue'].orValue('')) +
        (request.resource.group == 'scheduling.run.ai' ? [variables.versions[k].?spec.?queue.orValue('')] : []))
  - name: priorityClasses
    expression: >-
      variables.templates.map(v,
        v.map(t, t.?metadata.?labels[?'priorityClassName'].orValue('')) +
        v.map(t, t.?metadata.?labels[?'ray.io/priority-class-name'].orValue('')) +
        v.map(t, t.?spec.?priorityClassName.orValue('')))
  # An object usually repeats the same name in many places, but one expression can check only two names. The following
  # variables therefore remove duplicates step by step: first the entries that equal the first name, then the entries
  # that equal the second name, and so on.
  - name: queues1
    expression: >-
      variables.queues[0].filter(name, name != '' && variables.queues[0] != variables.queues[1]) +
      variables.replicaQueues[0].filter(name, name != '' && !(name in variables.replicaQueues[1]))
  - {name: queues2, expression: "variables.queues1.filter(name, name != variables.queues1[0])"}
  - {name: queues3, expression: "variables.queues2.filter(name, name != variables.queues2[0])"}
  - {name: queues4, expression: "variables.queues3.filter(name, name != variables.queues3[0])"}
  - name: classes1
    expression: >-
      variables.priorityClasses[0].filter(name, name != '' &&
        variables.priorityClasses[0] != variables.priorityClasses[1]) +
      variables.replicaClasses[0].filter(name, name != '' && !(name in variables.replicaClasses[1]))
  - {name: classes2, expression: "variables.classes1.filter(name, name != variables.classes1[0])"}
  - {name: classes3, expression: "variables.classes2.filter(name, name != variables.classes2[0])"}
  - {name: classes4, expression: "variables.classes3.filter(name, name != variables.classes3[0])"}
  # KubeRay's operator, in any namespace, creates pods for owners that were checked when their users created them.
  - name: isKubeRay
    expression: >-
      request.userInfo.username.startsWith('system:serviceaccount:') &&
      authorizer.group('ray.io').resource('rayclusters').subresource('status').check('update').allowed()
  validations:
  - expression: >-
      [variables.queues1, variables.queues2].all(names, names.size() == 0 ||
        authorizer.group('scheduling.run.ai').resource('queues').name(names[0]).check('use').allowed()) ||
      variables.isKubeRay
    reason: Forbidden
    message: you may not use this queue; ask its administrator for the verb "use" on queues.scheduling.run.ai
    messageExpression: >-
      'you may not use this queue (' + [variables.queues1, variables.queues2].filter(names, names.size() > 0)
        .map(names, string(names[0])).join(' or ') + '); ask its administrator for the verb "use" on queues.scheduling.run.ai'
  - expression: >-
      [variables.queues3, variables.queues4].all(names, names.size() == 0 ||
        authorizer.group('scheduling.run.ai').resource('queues').name(names[0]).check('use').allowed()) &&
      variables.queues4.all(name, name == variables.queues4[0]) || variables.isKubeRay
    reason: Forbidden
    message: an object may name at most four queues, and you need the verb "use" on all of them
  - expression: >-
      [variables.classes1, variables.classes2].all(names, names.size() == 0 ||
        authorizer.group('scheduling.k8s.io').resource('priorityclasses').name(names[0]).check('use').allowed()) ||
      variables.isKubeRay
    reason: Forbidden
    message: you may not use this priority class; ask an administrator for the verb "use" on priorityclasses.scheduling.k8s.io
    messageExpression: >-
      'you may not use this priority class (' + [variables.classes1, variables.classes2].filter(names, names.size() > 0)
        .map(names, string(names[0])).join(' or ') + '); ask an administrator for the verb "use" on priorityclasses.scheduling.k8s.io'
  - expression: >-
      [variables.classes3, variables.classes4].all(names, names.size() == 0 ||
        authorizer.group('scheduling.k8s.io').resource('priorityclasses').name(names[0]).check('use').allowed()) &&
      variables.classes4.all(name, name == variables.classes4[0]) || variables.isKubeRay
    reason: Forbidden
    message: an object may name at most four priority classes, and you need the verb "use" on all of them
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-queues
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-queues
  validationActions: {{ include "capmgr.violations" . }}
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: NotIn, values: {{ toJson (append .Values.policies.excludedNamespaces .Release.Namespace) }}}
{{- end }}
