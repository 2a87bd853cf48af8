{{- if include "capmgr.hasPolicies" . }}
# The KubeRay operator cannot handle billions of replicas, or quantities such as 1E2000000000. capmgr does not schedule
# such RayClusters either.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-rayclusters
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [ray.io], apiVersions: [v1], resources: [rayclusters, rayjobs, rayservices], operations: [CREATE, UPDATE]}
  matchConditions: # Objects that already exist can still be labeled and deleted.
  - name: new-spec
    expression: "request.operation == 'CREATE' || dyn(object).spec != dyn(oldObject).spec"
  variables:
  - name: workerGroups
    expression: >-
      object.spec.?workerGroupSpecs.orValue([]) + object.spec.?rayClusterSpec.?workerGroupSpecs.orValue([]) +
      object.spec.?rayClusterConfig.?workerGroupSpecs.orValue([])
  - name: pods
    expression: >-
      variables.workerGroups.map(g, int(g.?numOfHosts.orValue(1)) *
      [1, int(g.?replicas.orValue(0)), int(g.?minReplicas.orValue(0))].max())
  - name: podSpecs
    expression: >-
      [object.spec.?headGroupSpec, object.spec.?rayClusterSpec.?headGroupSpec, object.spec.?rayClusterConfig.?headGroupSpec]
      .map(g, g.?template.?spec) + variables.workerGroups.map(g, g.?template.?spec)
  validations:
  - expression: "variables.pods.sum() <= 10000"
    message: a RayCluster may have at most 10000 worker pods
  - expression: >-
      variables.podSpecs.all(spec, (spec.?containers.orValue([]) + spec.?initContainers.orValue([])).all(c,
      [c.?resources.?requests.orValue({}), c.?resources.?limits.orValue({})].all(list,
      list.all(name, !string(list[name]).matches('[eE][+-]?[0-9.]{3}')))))
    message: resources may not have exponents of three digits
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-rayclusters
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-rayclusters
  validationActions: [Deny]
{{- end }}
