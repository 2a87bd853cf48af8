{{template "queue"}}
{{range 4}}
---
apiVersion: v1
kind: Node
metadata:
  name: node-{{.}}
  labels:
    kubernetes.io/hostname: node-{{.}}
    kubernetes.io/os: linux
    topology.kubernetes.io/zone: {{if lt . 2}}a{{else}}b{{end}}
status:
  addresses: [{type: InternalIP, address: 127.0.1.1{{.}}}, {type: Hostname, address: node-{{.}}}]
  capacity: {cpu: "16", memory: 64Gi, pods: "110", ephemeral-storage: 100Gi}
---
# The tests wait for pods with these names on each node.
apiVersion: v1
kind: Pod
metadata: {name: kube-proxy.fluentd-elasticsearch.node-problem-detector.{{.}}, namespace: kube-system}
spec:
  schedulerName: capmgr
  priorityClassName: system-node-critical
  nodeSelector: {kubernetes.io/hostname: node-{{.}}}
  containers: [{name: main, image: none}]
  tolerations: [{operator: Exists}]
{{end}}
---
# A kubelet makes the extended resources in the capacity of its node allocatable.
{{template "policy" "kubelet"}}
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [nodes/status]}]
  mutations:
  - patchType: JSONPatch
    jsonPatch: {expression: '[JSONPatch{op: "copy", from: "/status/capacity", path: "/status/allocatable"}]'}
---
{{template "scheduler" .}}
