# What the commands in the documentation expect in a cluster, besides capmgr and KubeRay.

# capmgr itself runs as a process.
apiVersion: apps/v1
kind: Deployment
metadata: {name: capmgr, namespace: capmgr-system}
spec:
  replicas: 0
  selector: {matchLabels: {app: capmgr}}
  template:
    metadata: {labels: {app: capmgr}}
    spec:
      containers: [{name: main, image: example}]
---
# docs/admin/operations.md#collect-metrics
apiVersion: v1
kind: Namespace
metadata: {name: monitoring}
---
# docs/use/gpus.md
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.nvidia.com}
spec: {}
---
# docs/admin/migrate.md
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: clusterqueues.kueue.x-k8s.io}
spec:
  group: kueue.x-k8s.io
  scope: Cluster
  names: {kind: ClusterQueue, plural: clusterqueues, singular: clusterqueue}
  versions:
  - name: v1beta2
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: workloads.kueue.x-k8s.io}
spec:
  group: kueue.x-k8s.io
  scope: Namespaced
  names: {kind: Workload, plural: workloads, singular: workload}
  versions:
  - name: v1beta2
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
