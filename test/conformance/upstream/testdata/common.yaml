{{define "queue"}}
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: default-queue}
spec:
  resources: {gpu: &all {quota: -1, limit: -1, overQuotaWeight: 1}, cpu: *all, memory: *all}
{{end}}

{{define "policy"}}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: {{.}}}
spec: {policyName: {{.}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: {{.}}}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
{{end}}

{{define "scheduler"}}
# Sends all pods to capmgr. As in Kubernetes, pods of any priority can be preempted, and the default priority is 0.
{{template "policy" "scheduler"}}
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{schedulerName: "capmgr"}, metadata: Object.metadata{labels: {
          "kai.scheduler/preemptibility": "preemptible",
          "priorityClassName": has(object.spec.priorityClassName) ? "" :
            "priority-" + string(object.spec.?priority.orValue(0))}}}
{{range .}}
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: priority-{{.}}}, value: {{.}}}
{{end}}
{{end}}

{{define "gpu-node"}}
---
apiVersion: v1
kind: Node
metadata:
  name: gpu-{{.}}
  labels:
    kubernetes.io/hostname: gpu-{{.}}
    nvidia.com/gpu.deploy.device-plugin: "true"
    nvidia.com/gpu.memory: "11441"
status:
  capacity: {cpu: "16", memory: 64Gi, pods: "110", ephemeral-storage: 100Gi, nvidia.com/gpu: "8"}
{{end}}
