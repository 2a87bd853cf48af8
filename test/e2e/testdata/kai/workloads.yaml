# Pods as the webhook and the binder of KAI Scheduler leave them. The pods that shared the GPU c have ended.
apiVersion: kai.scheduler/v1
kind: SchedulingShard
metadata: {name: default}
spec: {partitionLabelValue: "", usageDBConfig: {clientType: prometheus}}
---
apiVersion: v1
kind: Pod
metadata:
  name: gpu-reservation-gpu-1-a
  namespace: kai-resource-reservation
  labels: {app: kai-resource-reservation, runai-gpu-group: a}
  annotations: {run.ai/reserve_for_gpu_index: GPU-a}
spec:
  nodeName: gpu-1
  containers: [{name: resource-reservation, image: example, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: chat
  namespace: ml
  labels: {runai-gpu-group: a}
  annotations: {gpu-fraction: "0.5", runai/shared-gpu-configmap: chat-x7k2p9q-shared-gpu}
spec:
  schedulerName: kai-scheduler
  nodeName: gpu-1
  volumes: [{name: chat-x7k2p9q-shared-gpu-0-vol, configMap: {name: chat-x7k2p9q-shared-gpu-0}}]
  containers:
  - name: main
    image: example
    envFrom: [{configMapRef: {name: chat-x7k2p9q-shared-gpu-0-evar}}]
    env:
    - name: NVIDIA_VISIBLE_DEVICES
      valueFrom: {configMapKeyRef: {name: chat-x7k2p9q-shared-gpu-0, key: NVIDIA_VISIBLE_DEVICES}}
---
apiVersion: v1
kind: Pod
metadata:
  name: gpu-reservation-gpu-1-b
  namespace: kai-resource-reservation
  labels: {app: kai-resource-reservation, runai-gpu-group: b}
  annotations: {run.ai/reserve_for_gpu_index: GPU-b}
spec:
  nodeName: gpu-1
  containers: [{name: resource-reservation, image: example, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: eval
  namespace: ml
  labels: {runai-gpu-group: b}
  annotations: {gpu-fraction: "0.75", runai/shared-gpu-configmap: eval-x7k2p9q-shared-gpu}
spec:
  schedulerName: kai-scheduler
  nodeName: gpu-1
  volumes: [{name: eval-x7k2p9q-shared-gpu-0-vol, configMap: {name: eval-x7k2p9q-shared-gpu-0}}]
  containers:
  - name: main
    image: example
    envFrom: [{configMapRef: {name: eval-x7k2p9q-shared-gpu-0-evar}}]
    env:
    - name: NVIDIA_VISIBLE_DEVICES
      valueFrom: {configMapKeyRef: {name: eval-x7k2p9q-shared-gpu-0, key: NVIDIA_VISIBLE_DEVICES}}
---
apiVersion: v1
kind: Pod
metadata:
  name: gpu-reservation-gpu-1-c
  namespace: kai-resource-reservation
  labels: {app: kai-resource-reservation, runai-gpu-group: c}
  annotations: {run.ai/reserve_for_gpu_index: GPU-c}
spec:
  nodeName: gpu-1
  containers: [{name: resource-reservation, image: example, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: notebook
  namespace: ml
  annotations: {gpu-fraction: "0.5", runai/shared-gpu-configmap: notebook-x7k2p9q-shared-gpu}
spec:
  schedulerName: kai-scheduler
  volumes: [{name: notebook-x7k2p9q-shared-gpu-0-vol, configMap: {name: notebook-x7k2p9q-shared-gpu-0}}]
  containers:
  - name: main
    image: example
    envFrom: [{configMapRef: {name: notebook-x7k2p9q-shared-gpu-0-evar}}]
    env:
    - name: NVIDIA_VISIBLE_DEVICES
      valueFrom: {configMapKeyRef: {name: notebook-x7k2p9q-shared-gpu-0, key: NVIDIA_VISIBLE_DEVICES}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: embed, namespace: ml, labels: {kai.scheduler/queue: default-queue, priorityClassName: train}}
spec:
  selector: {matchLabels: {app: embed}}
  template:
    metadata: {labels: {app: embed}, annotations: {gpu-fraction: "0.75"}}
    spec:
      schedulerName: kai-scheduler
      containers: [{name: main, image: example}]
