---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.18.0
  name: gpunodes.capmgr.io
spec:
  group: capmgr.io
  names:
    categories:
    - capmgr
    kind: GPUNode
    listKind: GPUNodeList
    plural: gpunodes
    singular: gpunode
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .gpus[0].model
      name: GPU
      type: string
    - jsonPath: .driverVersion
      name: Driver
      type: string
    - jsonPath: .problem
      name: Problem
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: GPUNode describes the GPUs of the Node with the same name. Only
          capmgr-agent on that node writes it.
        properties:
          activePods:
            description: ActivePods are the UIDs of the pods whose processes used
              a GPU in the last ten minutes.
            items:
              description: |-
                UID is a type that holds unique ID values, including UUIDs.  Because we
                don't ONLY use UUIDs, this is an alias to string.  Being a type captures
                intent and helps make sure that UIDs and names do not get conflated.
              maxLength: 64
              type: string
            maxItems: 1024
            type: array
            x-kubernetes-list-type: set
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          bootID:
            description: BootID identifies the current boot of the node. An unhealthy
              GPU stays unhealthy until the node reboots.
            maxLength: 64
            type: string
          driverError:
            description: DriverError explains why the driver cannot be used. While
              it is set, gpus lists the GPUs as they were last read.
            maxLength: 1024
            type: string
          driverErrorSince:
            description: DriverErrorSince is the time since which the driver has been
              continuously unusable.
            format: date-time
            type: string
          driverVersion:
            description: DriverVersion is the version of NVIDIA's driver, such as
              580.95.05.
            maxLength: 80
            type: string
          gpus:
            description: GPUs are the GPUs of the node, including any that the driver
              no longer finds.
            items:
              description: GPU is a GPU of a node.
              properties:
                memory:
                  anyOf:
                  - type: integer
                  - type: string
                  description: Memory is the total memory of the GPU.
                  pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                  x-kubernetes-int-or-string: true
                migEnabled:
                  description: MIGEnabled is true if the GPU is divided into MIG instances.
                  type: boolean
                model:
                  description: Model is the product name of the GPU, such as NVIDIA
                    A10G.
                  maxLength: 96
                  type: string
                nvlinkPeers:
                  description: NVLinkPeers are the UUIDs of the GPUs that are connected
                    to this GPU by NVLink.
                  items:
                    maxLength: 96
                    type: string
                  maxItems: 64
                  type: array
                  x-kubernetes-list-type: set
                problem:
                  description: Problem explains why no pod should use the GPU. It
                    is empty if the GPU is healthy.
                  maxLength: 1024
                  type: string
                recovery:
                  description: 'Recovery is the action that an unhealthy GPU needs:
                    Reset, Reboot, Replace, Drain or Investigate.'
                  maxLength: 32
                  type: string
                slowdown:
                  description: |-
                    Slowdown explains why a healthy GPU has been running below its normal speed for at least a minute, such as "too
                    hot".
                  maxLength: 1024
                  type: string
                uuid:
                  description: UUID is the unique ID of the GPU, such as GPU-5d8c1e4f-….
                  maxLength: 96
                  minLength: 1
                  type: string
              required:
              - uuid
              type: object
            maxItems: 64
            type: array
            x-kubernetes-list-map-keys:
            - uuid
            x-kubernetes-list-type: map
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
          problem:
            description: Problem is the first problem that was found with the driver
              or a GPU. kubectl get shows it.
            maxLength: 1024
            type: string
          utilization:
            description: Utilization says how busy the pods kept the GPUs in the last
              minute. It is missing if that is unknown.
            properties:
              pods:
                additionalProperties:
                  format: int32
                  type: integer
                description: Pods has the utilization by the UID of the pod, in percent
                  of one GPU. Pods that used no GPU are left out.
                maxProperties: 1024
                type: object
            type: object
        type: object
    served: true
    storage: true
    subresources: {}
