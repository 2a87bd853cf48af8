# The kind Topology, for clusters that do not have it from KAI Scheduler. See docs/use/gpus.md#topology.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: topologies.kai.scheduler
spec:
  group: kai.scheduler
  names: {kind: Topology, listKind: TopologyList, plural: topologies, singular: topology}
  scope: Cluster
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        description: Topology names the node labels that say how close nodes are to each other.
        type: object
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            type: object
            required: [levels]
            properties:
              levels:
                description: The levels, the widest first.
                type: array
                minItems: 1
                maxItems: 16
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: cannot be changed; create another Topology
                - rule: self.all(a, self.exists_one(b, a.nodeLabel == b.nodeLabel))
                  message: each nodeLabel may be there only once
                - rule: >-
                    self.all(a, a.nodeLabel != 'kubernetes.io/hostname') ||
                    self[size(self) - 1].nodeLabel == 'kubernetes.io/hostname'
                  message: kubernetes.io/hostname must be the last level
                items:
                  type: object
                  required: [nodeLabel]
                  properties:
                    nodeLabel:
                      description: The key of the node label.
                      type: string
                      minLength: 1
                      maxLength: 316
                    alias:
                      description: Another name by which workloads may refer to the level.
                      type: string
                      maxLength: 316
