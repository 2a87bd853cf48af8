apiVersion: karpenter.kwok.sh/v1alpha1
kind: KWOKNodeClass
metadata: {name: default}
spec: {nodeRegistrationDelay: 5s}
---
# The chart has permissions only for the node classes of AWS.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kwok-node-classes}
rules:
- {apiGroups: [karpenter.kwok.sh], resources: [kwoknodeclasses], verbs: [get]}
