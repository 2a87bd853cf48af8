{{template "queue"}}
{{range 4}}{{template "gpu-node" .}}{{end}}
{{range 2}}
---
apiVersion: v1
kind: Node
metadata: {name: worker-{{.}}, labels: {kubernetes.io/hostname: worker-{{.}}}}
status:
  capacity: {cpu: "16", memory: 64Gi, pods: "110", ephemeral-storage: 100Gi}
{{end}}
---
# The tests wait for the pods of KAI Scheduler, and look for the Deployment of KubeRay. Both run as processes here.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: kai-scheduler}}
- {apiVersion: v1, kind: Namespace, metadata: {name: ray}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: kai, namespace: kai-scheduler}}
- apiVersion: v1
  kind: Pod
  metadata: {name: binder, namespace: kai-scheduler, labels: {app: binder}}
  spec: &pod {nodeName: worker-0, serviceAccountName: kai, containers: [{name: main, image: none}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: scheduler, namespace: kai-scheduler, labels: {app: kai-scheduler-default}}
  spec: *pod
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: kuberay-operator, namespace: ray}
  spec: {replicas: 0, selector: {matchLabels: {app: kuberay}}, template: {metadata: {labels: {app: kuberay}}, spec: *pod}}
