# Before you commit a change, validate the configuration with `capmgr check`, and the other values with `helm template`.
image: {repository: registry.example.com/capmgr}

# Argo CD renders the chart without seeing the cluster, so always set these two values.
defaultQueueJob: true
policies: {enforce: true}

configOverrides:
  ray: {namespaces: [research, serving]}
  nodeGroups:
  - {name: gpu, provider: karpenter, karpenter: {nodePool: gpu}}
  # No annotation of a queue can raise this ceiling.
  limits: {maxHourlyCost: 20}
