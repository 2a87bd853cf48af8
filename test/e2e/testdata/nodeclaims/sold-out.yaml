# The KWOK provider never runs out of capacity, but Karpenter treats a missing node class in the same way. So this policy makes
# Karpenter refuse the fourth g6.xlarge of each launch.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: only-three-g6}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - {apiGroups: [karpenter.sh], apiVersions: [v1], resources: [nodeclaims], operations: [CREATE]}
  matchConditions:
  - name: fourth-g6
    expression: object.metadata.name.endsWith('-3') && object.spec.requirements.exists(r, r.?values.orValue([]) == ['g6.xlarge'])
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: "[JSONPatch{op: 'replace', path: '/spec/nodeClassRef/name', value: 'sold-out'}]"
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: only-three-g6}
spec: {policyName: only-three-g6}
