# Stand-ins with the names that KAI Scheduler 0.16.9 and KubeRay give their objects. Their programs do not run, so the
# webhooks have no rules.
{apiVersion: v1, kind: Namespace, metadata: {name: kai-scheduler}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: kai-resource-reservation}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: ray}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: ml}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kai-operator, namespace: kai-scheduler}
spec:
  selector: {matchLabels: {app: kai-operator}}
  template:
    metadata: {labels: {app: kai-operator}}
    spec:
      nodeName: cpu-1
      containers:
      - {name: main, image: "ghcr.io/kai-scheduler/kai-scheduler/operator:v0.16.9"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: admission, namespace: kai-scheduler, labels: {app.kubernetes.io/managed-by: kai-operator}}
spec:
  selector: {matchLabels: {app: admission}}
  template:
    metadata: {labels: {app: admission}}
    spec:
      nodeName: cpu-1
      containers:
      - {name: main, image: "ghcr.io/kai-scheduler/kai-scheduler/admission:v0.16.9"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: binder, namespace: kai-scheduler, labels: {app.kubernetes.io/managed-by: kai-operator}}
spec:
  selector: {matchLabels: {app: binder}}
  template:
    metadata: {labels: {app: binder}}
    spec:
      nodeName: cpu-1
      containers:
      - {name: main, image: "ghcr.io/kai-scheduler/kai-scheduler/binder:v0.16.9"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kai-scheduler-default, namespace: kai-scheduler, labels: {app.kubernetes.io/managed-by: kai-operator}}
spec:
  selector: {matchLabels: {app: kai-scheduler-default}}
  template:
    metadata: {labels: {app: kai-scheduler-default}}
    spec:
      nodeName: cpu-1
      containers:
      - {name: main, image: "ghcr.io/kai-scheduler/kai-scheduler/scheduler:v0.16.9", args: [--scheduler-name=kai-scheduler]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: mutating-kai-admission}
webhooks:
- name: admission.run.ai
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: kai-scheduler, name: admission}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: validating-kai-admission}
webhooks:
- name: admission.run.ai
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: kai-scheduler, name: admission}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kuberay-operator, namespace: ray, annotations: {meta.helm.sh/release-name: kuberay-operator}}
spec:
  selector: {matchLabels: {app: kuberay-operator}}
  template:
    metadata: {labels: {app: kuberay-operator}}
    spec:
      nodeName: cpu-1
      containers:
      - {name: kuberay-operator, image: "quay.io/kuberay/operator:v1.8.0", env: [{name: RAYJOB_STATUS_CHECK_TIMEOUT_SECONDS, value: "3600"}], args: [--batch-scheduler=kai-scheduler]}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: schedulingshards.kai.scheduler}
spec:
  group: kai.scheduler
  scope: Cluster
  names: {kind: SchedulingShard, plural: schedulingshards, singular: schedulingshard}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
