{{- if and (not .Values.observeOnly) .Values.priorityClasses }}
# The PriorityClasses of KAI Scheduler. Workloads with a priority of 100 or more are not preemptible and can only use the quota
# of their queue.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: train
  labels: {{- include "capmgr.labels" . | nindent 4 }}
value: 50
globalDefault: false
description: Preemptible training workloads. The default for Ray workloads.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: build-preemptible
  labels: {{- include "capmgr.labels" . | nindent 4 }}
value: 75
globalDefault: false
description: Preemptible interactive workloads.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: build
  labels: {{- include "capmgr.labels" . | nindent 4 }}
value: 100
globalDefault: false
description: Non-preemptible interactive workloads within the quota of their queue.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: inference
  labels: {{- include "capmgr.labels" . | nindent 4 }}
value: 125
globalDefault: false
description: Non-preemptible serving within the quota of its queue.
{{- end }}
