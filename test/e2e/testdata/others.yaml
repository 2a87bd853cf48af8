# A cluster in which teams worked before capmgr was installed.
apiVersion: v1
kind: Namespace
metadata: {name: nvidia-device-plugin}
---
apiVersion: v1
kind: Namespace
metadata: {name: ray}
---
apiVersion: v1
kind: Namespace
metadata: {name: team}
---
# What KubeRay's chart grants to its operator, as far as it matters here.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kuberay-operator}
rules:
- {apiGroups: [""], resources: [pods], verbs: [create, delete, get, list, update, watch]}
- {apiGroups: [ray.io], resources: [rayclusters, rayclusters/status, rayclusters/finalizers], verbs: [get, list, update, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kuberay-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kuberay-operator}
subjects:
- {kind: ServiceAccount, name: kuberay-operator, namespace: ray}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: raycluster-editor-role
  labels: {rbac.authorization.k8s.io/aggregate-to-edit: "true"}
rules:
- {apiGroups: [ray.io], resources: [rayclusters, raycronjobs, rayjobs, rayservices], verbs: [create, delete, get, list, patch, update, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: edit, namespace: team}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: User, name: dev}
- {kind: ServiceAccount, name: workflows, namespace: team}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: workflows}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: capmgr-use-all}
subjects:
- {kind: ServiceAccount, name: workflows, namespace: team}
