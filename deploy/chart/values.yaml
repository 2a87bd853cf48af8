# Values of the capmgr chart. All of them are optional.

# Installs capmgr as an observer beside another scheduler and autoscaler. An observer only reports what the cluster
# costs. It gets no webhook, policies, priority classes or queue, and no permission to change workloads or nodes. See
# docs/observer.md.
observeOnly: false

# The text of the capmgr configuration file. To read it from a file, use `--set-file config=FILE`, and validate the file
# first with `capmgr check FILE`. With the default, capmgr schedules pods on the existing nodes and launches no nodes.
config: |
  apiVersion: config.capmgr.io/v1alpha1
  kind: CapacityManagerConfiguration
  schedulerNames: [capmgr, kai-scheduler]
  # For workloads without a queue label.
  defaultQueue: default
  # Sets scheduler and queue of the pods that KubeRay creates. Leave batchScheduler in the values of the KubeRay chart unset.
  webhook: {}
  # Leaves the Ray workloads of all other namespaces to their schedulers:
  # ray: {namespaces: [team-a]}

# Overrides individual fields of `config`, for example `--set configOverrides.limits.maxNodes=20`. Objects are merged,
# and lists are replaced. Helm refuses misspelled fields.
configOverrides: {}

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
  limits: {memory: 2Gi} # This is enough for 50,000 pods on 5,000 nodes; see docs/performance.md.

# Environment variables for capmgr, and ConfigMaps or Secrets that contain more of them.
env: []
envFrom: []

serviceAccount:
  # For IAM roles for service accounts: {eks.amazonaws.com/role-arn: ARN}
  annotations: {}

nodeSelector: {}
tolerations: []

# Creates the Queue `default` without limits.
defaultQueue: true
# Creates that Queue with a Job instead, so that kubectl can apply the output of `helm template --include-crds` in one
# step.
defaultQueueJob: false

# Creates the PriorityClasses of KAI Scheduler: train, build-preemptible, build and inference.
priorityClasses: true

# The rules for teams that share the cluster. See docs/tenancy.md. To install no policies, set `enabled: false`. The
# former setting `enabled: true` enforces the rules regardless of `enforce`.
policies:
  # If true, requests that break the rules are denied. If false, they are allowed, but the user gets a warning and the
  # audit log gets an entry. If this is not set, a new installation only warns, and an upgrade keeps denying if the
  # cluster denies now. `helm template` and Argo CD cannot see the cluster, so set the value if you use them.
  enforce: null
  # Namespaces whose pods may use any queue and scheduler. capmgr's own namespace is always excluded.
  excludedNamespaces: [kube-system, gpu-operator]

# Additional kinds that own pods, beyond the ones in docs/workloads.md. capmgr gets permission to read their labels, and
# the policies check them. If a kind has roles in the `workloadKinds` of `config`, set `gangs: true` so that capmgr may
# also write its scheduling status. For example: [{apiGroup: example.com, resources: [simulations], gangs: true}]
workloadResources: []

# The ServiceAccount of the KubeRay operator, which creates pods for RayClusters in all queues.
kuberay:
  serviceAccount: {namespace: default, name: kuberay-operator}

# The agent reports the health and usage of GPUs. It needs NVIDIA's container runtime on the GPU nodes, and a namespace
# in which pods may see the processes of their node. See docs/gpus.md.
agent:
  enabled: false
  image:
    repository: ghcr.io/capmgr/capmgr-agent
    tag: "" # default: appVersion of the chart
    digest: "" # for example sha256:…; replaces the tag
  runtimeClassName: "" # Set this to nvidia if NVIDIA's runtime is not the default on your nodes.
  nodeSelector: {} # By default, the agent runs on nodes that have a GPU label from AWS or NVIDIA.
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}
  # The number of fake GPUs to announce, so that you can try capmgr on nodes without GPUs.
  fakeGPUs: 0

# Grants the permissions that node groups with the provider provisioning-request need.
provisioningRequests: false

networkPolicy:
  enabled: true
  # Namespaces from which Prometheus may read the metrics.
  metricsFrom: {metrics: enabled}

# These options require the Prometheus Operator. The dashboard is loaded by the sidecar of the Grafana chart. See
# docs/metrics.md.
observability:
  serviceMonitor: false
  alerts: false
  dashboard: false
