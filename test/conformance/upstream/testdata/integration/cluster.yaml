{{template "queue"}}
---
# A kubelet reports that its node is ready.
{{template "policy" "kubelet"}}
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [nodes]}]
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: 'Object{status: Object.status{conditions: [Object.status.conditions{type: "Ready", status: "True"}]}}'
---
{{template "scheduler" .}}
