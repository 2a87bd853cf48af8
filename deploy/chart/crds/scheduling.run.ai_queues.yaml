---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.18.0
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
    - description: 'Guaranteed GPUs; -1: unlimited'
      jsonPath: .spec.resources.gpu.quota
      name: GPU-Quota
      priority: 1
      type: number
    - description: 'Maximum number of GPUs; -1: unlimited'
      jsonPath: .spec.resources.gpu.limit
      name: GPU-Limit
      priority: 1
      type: number
    - description: Weight for unused GPUs
      jsonPath: .spec.resources.gpu.overQuotaWeight
      name: GPU-Weight
      priority: 1
      type: number
    - description: GPUs of running workloads
      jsonPath: .status.allocated.nvidia\.com/gpu
      name: GPU-Allocated
      priority: 1
      type: string
    - description: GPUs of running and pending workloads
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
        description: |-
          Queue is a share of the cluster's resources. Queues form a tree through spec.parentQueue. Workloads run in leaf
          queues, and the resources that they use also count toward every ancestor of their queue.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: QueueSpec is the configuration of a queue.
            properties:
              displayName:
                description: DisplayName is the name that user interfaces show for
                  the queue.
                maxLength: 253
                type: string
              parentQueue:
                description: ParentQueue is the name of the parent queue. It is empty
                  for a root queue.
                maxLength: 253
                type: string
              preemptMinRuntime:
                description: |-
                  PreemptMinRuntime is how long a workload must have run before a workload with a higher priority in the same queue
                  may preempt it, such as 10m. It does not protect elastic pods. Default: inherited, or 0s.
                maxLength: 64
                pattern: ^(0|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$
                type: string
              priority:
                description: |-
                  Priority determines the order of sibling queues. The queue with the highest priority is the first to get unused
                  resources and to be scheduled, and the last to have its resources reclaimed. Default: 100.
                type: integer
              reclaimMinRuntime:
                description: |-
                  ReclaimMinRuntime is how long a workload must have run before another queue may reclaim its resources, such as
                  10m. It does not protect elastic pods. Against the teams of another department, the value of the queue's own
                  department takes precedence. Default: inherited, or 0s.
                maxLength: 64
                pattern: ^(0|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$
                type: string
              resources:
                description: Resources are the quotas and limits of the queue.
                properties:
                  cpu:
                    description: CPU is measured in millicores, so 1000 is one core.
                    properties:
                      limit:
                        description: Limit is the most that the queue and its descendants
                          may use together. Use -1 for no limit.
                        type: number
                      overQuotaWeight:
                        description: |-
                          OverQuotaWeight determines the queue's share of unused resources. Sibling queues with the same priority divide
                          them in proportion to their weights.
                        minimum: 0
                        type: number
                      quota:
                        description: |-
                          Quota is the amount that is guaranteed to the queue. Other queues cannot reclaim it. Use -1 for an unlimited
                          quota.
                        type: number
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .quota
                      message: must be 0 or more, or -1 for unlimited
                      rule: '!has(self.quota) || self.quota == -1.0 || self.quota
                        >= 0.0'
                    - fieldPath: .limit
                      message: must be 0 or more, or -1 for unlimited
                      rule: '!has(self.limit) || self.limit == -1.0 || self.limit
                        >= 0.0'
                  gpu:
                    description: GPU is measured in devices. Fractions are allowed.
                    properties:
                      limit:
                        description: Limit is the most that the queue and its descendants
                          may use together. Use -1 for no limit.
                        type: number
                      overQuotaWeight:
                        description: |-
                          OverQuotaWeight determines the queue's share of unused resources. Sibling queues with the same priority divide
                          them in proportion to their weights.
                        minimum: 0
                        type: number
                      quota:
                        description: |-
                          Quota is the amount that is guaranteed to the queue. Other queues cannot reclaim it. Use -1 for an unlimited
                          quota.
                        type: number
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .quota
                      message: must be 0 or more, or -1 for unlimited
                      rule: '!has(self.quota) || self.quota == -1.0 || self.quota
                        >= 0.0'
                    - fieldPath: .limit
                      message: must be 0 or more, or -1 for unlimited
                      rule: '!has(self.limit) || self.limit == -1.0 || self.limit
                        >= 0.0'
                  memory:
                    description: Memory is measured in megabytes (10^6 bytes), so
                      1000 is one gigabyte.
                    properties:
                      limit:
                        description: Limit is the most that the queue and its descendants
                          may use together. Use -1 for no limit.
                        type: number
                      overQuotaWeight:
                        description: |-
                          OverQuotaWeight determines the queue's share of unused resources. Sibling queues with the same priority divide
                          them in proportion to their weights.
                        minimum: 0
                        type: number
                      quota:
                        description: |-
                          Quota is the amount that is guaranteed to the queue. Other queues cannot reclaim it. Use -1 for an unlimited
                          quota.
                        type: number
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .quota
                      message: must be 0 or more, or -1 for unlimited
                      rule: '!has(self.quota) || self.quota == -1.0 || self.quota
                        >= 0.0'
                    - fieldPath: .limit
                      message: must be 0 or more, or -1 for unlimited
                      rule: '!has(self.limit) || self.limit == -1.0 || self.limit
                        >= 0.0'
                type: object
            required:
            - resources
            type: object
          status:
            description: |-
              QueueStatus is the resource usage of a queue and its descendants. Unlike the spec, it gives amounts as Kubernetes
              quantities.
            properties:
              allocated:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: Allocated are the resources of running workloads.
                type: object
              allocatedNonPreemptible:
                additionalProperties:
                  anyOf:
                  - type: integer
                  - type: string
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                description: AllocatedNonPreemptible are the resources of running
                  non-preemptible workloads.
                type: object
              childQueues:
                description: ChildQueues are the sorted names of the child queues.
                items:
                  maxLength: 253
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              conditions:
                items:
                  description: QueueCondition is a condition of a queue. Its fields
                    match KAI Scheduler's type, which differs from metav1.Condition.
                  properties:
                    lastProbeTime:
                      description: LastProbeTime is not set by capmgr, because the
                        status would then change in every scheduling cycle.
                      format: date-time
                      type: string
                    lastTransitionTime:
                      description: LastTransitionTime is the time at which Status
                        last changed.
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
                      description: QueueConditionType is the type of a queue's condition.
                      maxLength: 316
                      type: string
                  required:
                  - status
                  - type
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
                description: Requested are the resources of running and pending workloads.
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.parentQueue
          message: a queue cannot be its own parent; omit parentQueue for a root queue
          rule: '!has(self.spec.parentQueue) || self.spec.parentQueue != self.metadata.name'
    served: true
    storage: true
    subresources:
      status: {}
