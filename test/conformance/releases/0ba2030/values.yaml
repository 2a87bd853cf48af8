# Values of the capmgr chart. All of them are optional.

# The configuration file of capmgr, as text. `--set-file config=FILE` reads it from a file, which `capmgr check FILE` can check
# before. The default schedules on the existing nodes, and launches none.
config: |
  apiVersion: config.capmgr.io/v1alpha1
  kind: CapacityManagerConfiguration
  schedulerNames: [capmgr, kai-scheduler]
  # For workloads without a queue label.
  defaultQueue: default
  # Sets scheduler and queue of the pods that KubeRay creates. Leave batchScheduler in the values of the KubeRay chart unset.
  webhook: {}

image:
  repository: ghcr.io/capmgr/capmgr
  tag: "" # default: appVersion of the chart
  digest: "" # for example sha256:…; replaces the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# One replica is the leader. The other one also watches the cluster, so that it can take over at once.
replicas: 2

resources:
  requests: {cpu: 200m, memory: 256Mi}
  limits: {memory: 2Gi} # 50,000 pods and 5,000 nodes took 1.4 GiB in `make bench`

# Environment variables of capmgr, and ConfigMaps or Secrets with them.
env: []
envFrom: []

serviceAccount:
  # For IAM roles for service accounts: {eks.amazonaws.com/role-arn: ARN}
  annotations: {}

nodeSelector: {}
tolerations: []

# Creates the Queue `default` without limits.
defaultQueue: true

# Creates the PriorityClasses of KAI Scheduler: train, build-preemptible, build and inference.
priorityClasses: true

# Admission policies for clusters that teams share: see docs/tenancy.md.
policies:
  enabled: true
  # Namespaces whose pods may use any queue and scheduler, besides the one of capmgr.
  excludedNamespaces: [kube-system, gpu-operator]

# The ServiceAccount of the KubeRay operator, which creates pods for RayClusters in all queues.
kuberay:
  serviceAccount: {namespace: default, name: kuberay-operator}

# Reports the health and the use of GPUs: see docs/gpus.md. Needs NVIDIA's container runtime on GPU nodes, and a namespace in which
# pods may see the processes of their node.
agent:
  enabled: false
  image:
    repository: ghcr.io/capmgr/capmgr-agent
    tag: "" # default: appVersion of the chart
    digest: "" # for example sha256:…; replaces the tag
  runtimeClassName: "" # nvidia, if NVIDIA's runtime is not the default of the nodes
  nodeSelector: {} # default: nodes with a label of AWS or NVIDIA for GPUs
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}
  # Announces so many GPUs that do not exist, to try capmgr on nodes without any.
  fakeGPUs: 0

# Permissions for node groups with the provider provisioning-request.
provisioningRequests: false

networkPolicy:
  enabled: true
  # Namespaces from which Prometheus may read the metrics.
  metricsFrom: {metrics: enabled}

# Require the Prometheus Operator; the dashboard is for the sidecar of the Grafana chart. See docs/metrics.md.
observability:
  serviceMonitor: false
  alerts: false
  dashboard: false
