# Values of the capmgr chart. All of them are optional.

# Installs capmgr as an observer beside another scheduler and autoscaler: see docs/observer.md. It then only reports what the
# cluster costs, and gets no webhook, policies, priority classes, queue or permission to change workloads and nodes.
observeOnly: false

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
  # Leaves the Ray workloads of all other namespaces to their schedulers:
  # ray: {namespaces: [team-a]}

# Fields of the configuration that replace those of `config`: `--set configOverrides.limits.maxNodes=20`. Objects are
# merged, and lists replaced. Helm refuses misspelled fields.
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
# Creates it with a Job instead, so that kubectl can apply the output of `helm template --include-crds` in one step.
defaultQueueJob: false

# Creates the PriorityClasses of KAI Scheduler: train, build-preemptible, build and inference.
priorityClasses: true

# Rules for teams that share the cluster: see docs/tenancy.md. `enabled: false` installs no policies. `enabled: true`,
# the former value, enforces the rules whatever `enforce` says.
policies:
  # true denies what breaks the rules. false allows it: the user gets a warning, and the audit log gets an entry.
  # If this is not set, a new installation only warns, and an upgrade keeps denying if the cluster denies now.
  # `helm template` and Argo CD cannot see the cluster, so set the value if you use them.
  enforce: null
  # Namespaces whose pods may use any queue and scheduler, besides the one of capmgr.
  excludedNamespaces: [kube-system, gpu-operator]

# Kinds that own pods, besides those in docs/workloads.md. capmgr may then read their labels, and the policies check
# them. With `gangs: true` it may also write its status, for kinds that have roles in `workloadKinds` of `config`.
# For example: [{apiGroup: example.com, resources: [simulations], gangs: true}]
workloadResources: []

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
