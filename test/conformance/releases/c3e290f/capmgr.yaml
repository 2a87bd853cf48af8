# deploy/eks of this version, rendered with Kustomize, without its Queues.
apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/name: capmgr
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/enforce-version: latest
  name: capmgr-system
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: capacityrequests.capmgr.io
spec:
  group: capmgr.io
  names:
    categories:
    - capmgr
    kind: CapacityRequest
    listKind: CapacityRequestList
    plural: capacityrequests
    shortNames:
    - capreq
    singular: capacityrequest
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.summary
      name: NodeGroup
      type: string
    - jsonPath: .status.totalNodes
      name: Count
      type: integer
    - jsonPath: .status.readyNodes
      name: Ready
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - description: Dollars per hour
      jsonPath: .spec.hourlyCost
      name: Cost
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.queue
      name: Queue
      priority: 1
      type: string
    - jsonPath: .spec.gang.name
      name: Gang
      priority: 1
      type: string
    - jsonPath: .spec.attempt
      name: Attempt
      priority: 1
      type: integer
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: 'CapacityRequest is the record of one purchase of nodes for one
          gang: the intent, written before the cloud is asked, and how far it has
          come.'
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            description: The intent. It never changes; another attempt is another
              object.
            properties:
              attempt:
                description: Counts the purchases tried for this gang, from 1.
                format: int32
                minimum: 1
                type: integer
              gang:
                description: The top owner of the pods that the nodes are for.
                properties:
                  apiVersion:
                    maxLength: 253
                    minLength: 1
                    type: string
                  kind:
                    maxLength: 63
                    minLength: 1
                    type: string
                  name:
                    maxLength: 253
                    minLength: 1
                    type: string
                  uid:
                    maxLength: 64
                    minLength: 1
                    type: string
                required:
                - apiVersion
                - kind
                - name
                - uid
                type: object
              hourlyCost:
                description: The price of all the nodes in dollars per hour, for people
                  to read.
                maxLength: 32
                pattern: ^[0-9]+(\.[0-9]{1,6})?$
                type: string
              nodes:
                description: What is bought, all or none.
                items:
                  properties:
                    clientToken:
                      description: Makes repeating the call to the cloud harmless.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[!-~]+$
                      type: string
                    count:
                      format: int32
                      maximum: 1000
                      minimum: 1
                      type: integer
                    nodeGroup:
                      description: The configured name of the group.
                      maxLength: 63
                      minLength: 1
                      type: string
                    pods:
                      description: Those that the nodes are for, where another autoscaler
                        has to be told. They are in the request's own namespace.
                      items:
                        properties:
                          name:
                            maxLength: 253
                            minLength: 1
                            type: string
                          node:
                            description: Which of the nodes is for it, from 0.
                            format: int32
                            maximum: 999
                            minimum: 0
                            type: integer
                          uid:
                            maxLength: 64
                            minLength: 1
                            type: string
                        required:
                        - name
                        - uid
                        - node
                        type: object
                      maxItems: 4096
                      type: array
                    zone:
                      description: Where the nodes must come up; empty where the group
                        decides.
                      maxLength: 63
                      type: string
                  required:
                  - nodeGroup
                  - count
                  - clientToken
                  type: object
                maxItems: 64
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - nodeGroup
                x-kubernetes-list-type: map
              queue:
                description: The queue that the purchase counts against; empty for
                  the minNodes of a group.
                maxLength: 253
                type: string
            required:
            - gang
            - queue
            - attempt
            - nodes
            type: object
            x-kubernetes-validations:
            - message: a capacity request cannot be changed; delete it and let the
                manager make another
              rule: self == oldSelf
          status:
            description: How far the purchase has come.
            properties:
              conditions:
                description: Accepted, Provisioned and Ready in this order; Failed
                  and Released end it. The reason of Ready tells in one word where
                  the purchase stands.
                items:
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 1024
                      type: string
                    observedGeneration:
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      enum:
                      - Accepted
                      - Provisioned
                      - Ready
                      - Failed
                      - Released
                      type: string
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  - message
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              nodes:
                description: What came of the purchase, by group.
                items:
                  properties:
                    bootTime:
                      description: From launch to usable of the slowest of these nodes,
                        as a duration; only where the whole boot was watched.
                      maxLength: 32
                      type: string
                    instances:
                      description: The provider's ids of what was delivered.
                      items:
                        maxLength: 253
                        type: string
                      maxItems: 1000
                      type: array
                    message:
                      maxLength: 1024
                      type: string
                    nodeGroup:
                      maxLength: 63
                      minLength: 1
                      type: string
                    refusal:
                      description: What the cloud had none of, and when it said so.
                      properties:
                        at:
                          format: date-time
                          type: string
                        capacityType:
                          maxLength: 63
                          type: string
                        instanceType:
                          maxLength: 63
                          type: string
                        reason:
                          maxLength: 63
                          type: string
                        zone:
                          maxLength: 63
                          type: string
                      required:
                      - reason
                      - at
                      type: object
                  required:
                  - nodeGroup
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - nodeGroup
                x-kubernetes-list-type: map
              observedGeneration:
                format: int64
                minimum: 0
                type: integer
              readyNodes:
                description: Nodes that are in the cluster with their GPUs advertised.
                format: int32
                minimum: 0
                type: integer
              summary:
                description: The names of the groups.
                maxLength: 4096
                type: string
              totalNodes:
                description: Nodes of all groups together.
                format: int32
                minimum: 0
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queues.scheduling.run.ai
spec:
  group: scheduling.run.ai
  names:
    categories:
    - capmgr
    kind: Queue
    listKind: QueueList
    plural: queues
    singular: queue
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.priority
      name: Priority
      type: string
    - jsonPath: .spec.parentQueue
      name: Parent
      type: string
    - jsonPath: .status.childQueues
      name: Children
      type: string
    - jsonPath: .spec.displayName
      name: DisplayName
      type: string
    - description: Guaranteed devices, -1 for no bound
      jsonPath: .spec.resources.gpu.quota
      name: GPU-Quota
      priority: 1
      type: number
    - description: The most devices, -1 for no bound
      jsonPath: .spec.resources.gpu.limit
      name: GPU-Limit
      priority: 1
      type: number
    - description: Share of unused devices
      jsonPath: .spec.resources.gpu.overQuotaWeight
      name: GPU-Weight
      priority: 1
      type: number
    - description: Devices in use, with all queues below
      jsonPath: .status.allocated.nvidia\.com/gpu
      name: GPU-Allocated
      priority: 1
      type: string
    - description: Devices in use or waited for, with all queues below
      jsonPath: .status.requested.nvidia\.com/gpu
      name: GPU-Requested
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 1
      type: date
    name: v2
    schema:
      openAPIV3Schema:
        description: Queue is a share of the cluster's resources. Queues form a tree;
          work runs in leaves only, and what a leaf uses counts in every queue above
          it.
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            description: What the administrator grants.
            properties:
              displayName:
                description: The name that people see; it has no meaning to the scheduler.
                maxLength: 253
                type: string
              parentQueue:
                description: The name of the queue above; empty means a top queue.
                maxLength: 253
                type: string
              preemptMinRuntime:
                description: How long work of this queue runs before more important
                  work of the same queue may preempt it, as a duration such as 10m.
                maxLength: 64
                pattern: ^(0|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$
                type: string
              priority:
                description: Order among siblings. The higher queue is first to get
                  surplus and to have its work placed, and last to be reclaimed from.
                  Absent means 100.
                type: integer
              reclaimMinRuntime:
                description: How long work of this queue runs before other queues
                  may reclaim its room, as a duration such as 10m.
                maxLength: 64
                pattern: ^(0|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$
                type: string
              resources:
                description: 'The shares, each in its own unit. What is not set counts
                  as zero: no quota guarantees nothing, no limit allows nothing, no
                  weight earns no surplus.'
                properties:
                  cpu:
                    description: Millicores; 1000 is one core.
                    properties:
                      limit:
                        description: The most that the queue and everything below
                          it may use; -1 means no bound.
                        type: number
                      overQuotaWeight:
                        description: The share of unused resources, relative to siblings
                          of the same priority.
                        minimum: 0
                        type: number
                      quota:
                        description: What is guaranteed; -1 means no bound.
                        type: number
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .quota
                      message: must be 0 or more, or -1 for no bound
                      rule: '!has(self.quota) || self.quota == -1.0 || self.quota
                        >= 0.0'
                    - fieldPath: .limit
                      message: must be 0 or more, or -1 for no bound
                      rule: '!has(self.limit) || self.limit == -1.0 || self.limit
                        >= 0.0'
                  gpu:
                    description: Devices; fractions are allowed, 0.5 is half a device.
                    properties:
                      limit:
                        description: The most that the queue and everything below
                          it may use; -1 means no bound.
                        type: number
                      overQuotaWeight:
                        description: The share of unused resources, relative to siblings
                          of the same priority.
                        minimum: 0
                        type: number
                      quota:
                        description: What is guaranteed; -1 means no bound.
                        type: number
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .quota
                      message: must be 0 or more, or -1 for no bound
                      rule: '!has(self.quota) || self.quota == -1.0 || self.quota
                        >= 0.0'
                    - fieldPath: .limit
                      message: must be 0 or more, or -1 for no bound
                      rule: '!has(self.limit) || self.limit == -1.0 || self.limit
                        >= 0.0'
                  memory:
                    description: Units of 10^6 bytes; 1000 is one gigabyte.
                    properties:
                      limit:
                        description: The most that the queue and everything below
                          it may use; -1 means no bound.
                        type: number
                      overQuotaWeight:
                        description: The share of unused resources, relative to siblings
                          of the same priority.
                        minimum: 0
                        type: number
                      quota:
                        description: What is guaranteed; -1 means no bound.
                        type: number
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .quota
                      message: must be 0 or more, or -1 for no bound
                      rule: '!has(self.quota) || self.quota == -1.0 || self.quota
                        >= 0.0'
                    - fieldPath: .limit
                      message: must be 0 or more, or -1 for no bound
                      rule: '!has(self.limit) || self.limit == -1.0 || self.limit
                        >= 0.0'
                type: object
            required:
            - resources
            type: object
          status:
            description: What the scheduler last saw of the queue and of everything
              below it.
            properties:
              allocated:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: What running work holds, as ordinary quantities by resource
                  name.
                type: object
              allocatedNonPreemptible:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: The part of allocated that may not be evicted.
                type: object
              childQueues:
                description: The names of the queues that name this one as their parent.
                items:
                  maxLength: 253
                  type: string
                type: array
              conditions:
                items:
                  properties:
                    lastProbeTime:
                      format: date-time
                      type: string
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 32768
                      type: string
                    reason:
                      maxLength: 1024
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      maxLength: 316
                      type: string
                  required:
                  - type
                  - status
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              requested:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: What running and waiting work asks for.
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.parentQueue
          message: a queue cannot be its own parent; leave parentQueue out for a top
            queue
          rule: '!has(self.spec.parentQueue) || self.spec.parentQueue != self.metadata.name'
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/capmgr
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr
  namespace: capmgr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-leader-election
  namespace: capmgr-system
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - capmgr
  resources:
  - leases
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-memory
  namespace: capmgr-system
rules:
- apiGroups:
  - ""
  resourceNames:
  - capmgr-memory
  resources:
  - configmaps
  verbs:
  - get
  - update
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-webhook
  namespace: capmgr-system
rules:
- apiGroups:
  - ""
  resourceNames:
  - capmgr-webhook
  resources:
  - secrets
  verbs:
  - get
  - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/name: capmgr
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
  name: capmgr-edit
rules:
- apiGroups:
  - scheduling.run.ai
  resources:
  - queues
  verbs:
  - create
  - update
  - patch
  - delete
  - use
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-manager-read
rules:
- apiGroups:
  - ""
  resources:
  - pods
  - nodes
  - namespaces
  - services
  - replicationcontrollers
  - persistentvolumes
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - deployments
  - replicasets
  - statefulsets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - scheduling.k8s.io
  resources:
  - priorityclasses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - storage.k8s.io
  resources:
  - csinodes
  - csidrivers
  - csistoragecapacities
  - storageclasses
  - volumeattachments
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ray.io
  resources:
  - rayclusters
  - rayjobs
  - rayservices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - scheduling.run.ai
  resources:
  - queues
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - capmgr.io
  resources:
  - capacityrequests
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-manager-write
rules:
- apiGroups:
  - ""
  resources:
  - pods/binding
  verbs:
  - create
- apiGroups:
  - ""
  resources:
  - pods/status
  verbs:
  - patch
- apiGroups:
  - ""
  resources:
  - pods/eviction
  verbs:
  - create
- apiGroups:
  - ray.io
  resources:
  - rayclusters
  - rayjobs
  - rayservices
  verbs:
  - patch
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - patch
- apiGroups:
  - ray.io
  resources:
  - rayclusters/status
  - rayservices/status
  verbs:
  - patch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - patch
- apiGroups:
  - capmgr.io
  resources:
  - capacityrequests
  verbs:
  - create
  - patch
  - update
  - delete
- apiGroups:
  - capmgr.io
  resources:
  - capacityrequests/status
  verbs:
  - patch
  - update
- apiGroups:
  - scheduling.run.ai
  resources:
  - queues/status
  verbs:
  - patch
  - update
- apiGroups:
  - ""
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-ray-tokens
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/name: capmgr
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
  name: capmgr-view
rules:
- apiGroups:
  - scheduling.run.ai
  resources:
  - queues
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - capmgr.io
  resources:
  - capacityrequests
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-webhook
rules:
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - capmgr
  resources:
  - mutatingwebhookconfigurations
  verbs:
  - get
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-leader-election
  namespace: capmgr-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: capmgr-leader-election
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: capmgr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-memory
  namespace: capmgr-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: capmgr-memory
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: capmgr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-webhook
  namespace: capmgr-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: capmgr-webhook
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: capmgr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-manager-read
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-manager-read
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: capmgr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-manager-write
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-manager-write
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: capmgr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-webhook
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-webhook
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: capmgr-system
---
apiVersion: v1
data:
  config.yaml: |
    # g5 groups in two zones. One Auto Scaling group is one instance type in one zone: a
    # gang must know what it will get, and where. Prices are on-demand, Linux, us-east-1.
    apiVersion: config.capmgr.io/v1alpha1
    kind: CapacityManagerConfiguration
    schedulerNames: [capmgr, kai-scheduler]
    limits: {maxNodes: 40, maxHourlyCost: "90.00", maxNewNodesPerHour: 40}
    # A queue that nobody thought of uses what is there and buys nothing.
    defaults: {scaling: {maxGPUs: 0}}
    # The value of the tag capmgr.io/cluster, which the IAM policies hold capmgr to.
    aws: {region: us-east-1, clusterName: ray-prod}
    # Served behind deploy/components/webhook.
    webhook: {}
    nodeGroups:
    - name: g5-xlarge-a
      provider: aws
      aws: {autoScalingGroup: ray-g5-xlarge-us-east-1a}
      zone: us-east-1a
      hourlyPrice: "1.006"
      taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
      startupTaints: [capmgr.io/not-ready]
      minNodes: 0
      maxNodes: 16
      idleAfter: 5m
      expectedBootTime: 5m
      provisionTimeout: 15m
    - name: g5-xlarge-b
      provider: aws
      aws: {autoScalingGroup: ray-g5-xlarge-us-east-1b}
      zone: us-east-1b
      hourlyPrice: "1.006"
      taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
      startupTaints: [capmgr.io/not-ready]
      minNodes: 0
      maxNodes: 16
      idleAfter: 5m
      expectedBootTime: 5m
      provisionTimeout: 15m
    - name: g5-2xlarge-a
      provider: aws
      aws: {autoScalingGroup: ray-g5-2xlarge-us-east-1a}
      zone: us-east-1a
      hourlyPrice: "1.212"
      taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
      startupTaints: [capmgr.io/not-ready]
      minNodes: 0
      maxNodes: 8
      idleAfter: 5m
      expectedBootTime: 5m
      provisionTimeout: 15m
    - name: g5-2xlarge-b
      provider: aws
      aws: {autoScalingGroup: ray-g5-2xlarge-us-east-1b}
      zone: us-east-1b
      hourlyPrice: "1.212"
      taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
      startupTaints: [capmgr.io/not-ready]
      minNodes: 0
      maxNodes: 8
      idleAfter: 5m
      expectedBootTime: 5m
      provisionTimeout: 15m
    - name: g5-12xlarge-a
      provider: aws
      aws: {autoScalingGroup: ray-g5-12xlarge-us-east-1a}
      zone: us-east-1a
      hourlyPrice: "5.672"
      taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
      startupTaints: [capmgr.io/not-ready]
      minNodes: 0
      maxNodes: 4
      idleAfter: 5m
      expectedBootTime: 5m
      provisionTimeout: 15m
    - name: g5-12xlarge-b
      provider: aws
      aws: {autoScalingGroup: ray-g5-12xlarge-us-east-1b}
      zone: us-east-1b
      hourlyPrice: "5.672"
      taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
      startupTaints: [capmgr.io/not-ready]
      minNodes: 0
      maxNodes: 4
      idleAfter: 5m
      expectedBootTime: 5m
      provisionTimeout: 15m
    queues:
      # Inherited by every queue below that says nothing of its own.
      department-1:
        scaling:
          maxGPUs: 16
          maxHourlyCost: "40.00"
          ladder: [g5-xlarge-a, g5-xlarge-b, g5-12xlarge-a, g5-12xlarge-b]
          preferScaleUpFor: 4m
      # Training: many small workers first, boxes of four where those are sold out.
      team-a:
        scaling:
          maxGPUs: 8
          maxNodes: {g5-12xlarge-a: 1, g5-12xlarge-b: 1}
          maxHourlyCost: "12.00"
          ladder: [g5-xlarge-a, g5-xlarge-b, g5-12xlarge-a, g5-12xlarge-b]
          preferScaleUpFor: 4m
      # Serving: one device is kept warm, with the memory that a model server wants.
      inference:
        scaling:
          minGPUs: 1
          maxGPUs: 4
          maxHourlyCost: "6.00"
          ladder: [g5-2xlarge-a, g5-2xlarge-b]
kind: ConfigMap
metadata:
  name: capmgr-config-f5b6m6tgm5
  namespace: capmgr-system
---
apiVersion: v1
kind: Secret
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-webhook
  namespace: capmgr-system
type: Opaque
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr-webhook
  namespace: capmgr-system
spec:
  ports:
  - name: https
    port: 443
    targetPort: webhook
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: capmgr
---
apiVersion: scheduling.k8s.io/v1
description: Interactive work; not preemptible, within quota.
globalDefault: false
kind: PriorityClass
metadata:
  name: build
value: 100
---
apiVersion: scheduling.k8s.io/v1
description: Interactive work that may be preempted.
globalDefault: false
kind: PriorityClass
metadata:
  name: build-preemptible
value: 75
---
apiVersion: scheduling.k8s.io/v1
description: Serving; not preemptible, within quota.
globalDefault: false
kind: PriorityClass
metadata:
  name: inference
value: 125
---
apiVersion: scheduling.k8s.io/v1
description: Training; preemptible. What Ray work gets that names no class.
globalDefault: false
kind: PriorityClass
metadata:
  name: train
value: 50
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr
  namespace: capmgr-system
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: capmgr
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: capmgr
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: nvidia.com/gpu.product
                operator: DoesNotExist
              - key: nvidia.com/gpu.present
                operator: NotIn
                values:
                - "true"
              - key: kubernetes.io/os
                operator: In
                values:
                - linux
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: capmgr
              topologyKey: topology.kubernetes.io/zone
            weight: 100
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: capmgr
              topologyKey: kubernetes.io/hostname
            weight: 50
      containers:
      - args:
        - run
        - --config=/etc/capmgr/config.yaml
        image: capmgr:dev
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: health
          initialDelaySeconds: 10
          periodSeconds: 10
        name: manager
        ports:
        - containerPort: 9443
          name: webhook
        - containerPort: 8080
          name: metrics
        - containerPort: 8081
          name: health
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 5
        resources:
          limits:
            memory: 2Gi
          requests:
            cpu: 200m
            memory: 256Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/capmgr
          name: config
          readOnly: true
      priorityClassName: system-cluster-critical
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: capmgr
      volumes:
      - configMap:
          name: capmgr-config-f5b6m6tgm5
        name: config
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr
  namespace: capmgr-system
spec:
  minAvailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: capmgr
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  labels:
    app.kubernetes.io/name: capmgr
  name: capmgr
webhooks:
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: capmgr-webhook
      namespace: capmgr-system
      path: /pods
  failurePolicy: Ignore
  name: pods.capmgr.io
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - capmgr-system
      - kube-system
      - kube-node-lease
      - kube-public
  objectSelector:
    matchLabels:
      ray.io/is-ray-node: "yes"
  reinvocationPolicy: Never
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - pods
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 2
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: capmgr-webhook
      namespace: capmgr-system
      path: /jobs
  failurePolicy: Ignore
  name: jobs.capmgr.io
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - capmgr-system
      - kube-system
      - kube-node-lease
      - kube-public
  objectSelector:
    matchLabels:
      app.kubernetes.io/created-by: kuberay-operator
      ray.io/originated-from-crd: RayJob
  reinvocationPolicy: Never
  rules:
  - apiGroups:
    - batch
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - jobs
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 2
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: capmgr-webhook
      namespace: capmgr-system
      path: /rayjobs
  failurePolicy: Ignore
  matchConditions:
  - expression: has(object.metadata.labels) && ('kai.scheduler/queue' in object.metadata.labels
      || 'runai/queue' in object.metadata.labels)
    name: names-a-queue
  name: rayjobs.capmgr.io
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - capmgr-system
      - kube-system
      - kube-node-lease
      - kube-public
  reinvocationPolicy: Never
  rules:
  - apiGroups:
    - ray.io
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - rayjobs
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 2
