# This file runs three programs. The fake AWS (test/fakes/fakeaws) adds a Node for each instance. KWOK simulates the
# kubelets of these nodes. The fake dashboard (test/fakes/fakedashboard) simulates the dashboards of Ray heads.
apiVersion: v1
kind: Namespace
metadata: {name: capmgr-system}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: cloud, namespace: capmgr-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: cloud}
rules:
- {apiGroups: [""], resources: [nodes, nodes/status, pods, pods/status, events], verbs: ["*"]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: ["*"]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: cloud}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cloud}
subjects:
- {kind: ServiceAccount, name: cloud, namespace: capmgr-system}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: cloud, namespace: capmgr-system}
data:
  # The node groups of config.yaml, as Auto Scaling groups.
  aws.yaml: |
    region: us-east-1
    clusterName: kind-capmgr
    delays: {launch: 1s, ready: 3s, gpu: 3s, spread: 2s, terminate: 1s}
    groups:
    - name: g5-xlarge
      instanceType: g5.xlarge
      zone: us-east-1a
      max: 8
      tags: &tags {capmgr.io/managed: "true", capmgr.io/cluster: kind-capmgr}
      labels: &labels {nvidia.com/gpu.product: NVIDIA-A10G}
    - {name: g5-2xlarge, instanceType: g5.2xlarge, zone: us-east-1a, max: 4, tags: *tags, labels: *labels}
    - {name: g5-12xlarge, instanceType: g5.12xlarge, zone: us-east-1a, max: 2, tags: *tags, labels: *labels}
---
apiVersion: v1
kind: Service
metadata: {name: aws, namespace: capmgr-system}
spec:
  selector: {app: cloud}
  ports:
  - port: 4566
---
# KubeRay submits Ray jobs and reads their status through this HTTP proxy.
apiVersion: v1
kind: Service
metadata: {name: ray-dashboards, namespace: capmgr-system}
spec:
  selector: {app: cloud}
  ports:
  - port: 8265
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cloud, namespace: capmgr-system}
spec:
  selector:
    matchLabels: {app: cloud}
  # Two copies of the fake AWS would add different nodes, so they must never run at the same time.
  strategy: {type: Recreate}
  template:
    metadata:
      labels: {app: cloud}
    spec:
      serviceAccountName: cloud
      nodeSelector: {node-role.kubernetes.io/control-plane: ""}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
      containers:
      - name: aws
        image: fakeaws:dev
        args: [--listen=:4566, --config=/etc/cloud/aws.yaml]
        volumeMounts:
        - {name: config, mountPath: /etc/cloud}
        readinessProbe:
          tcpSocket: {port: 4566}
          periodSeconds: 1
      - name: ray-dashboards
        image: fakedashboard:dev
        args: [--listen=:8265]
      - name: kwok
        image: registry.k8s.io/kwok/kwok:v0.8.0
        # --node-ip is omitted, because kind's network would try to add a route to that address for each node, and fail.
        # pod-complete.yaml is omitted, so that the pods of Jobs run until they are deleted, like all other pods.
        args:
        - --manage-all-nodes=false
        - --manage-nodes-with-annotation-selector=kwok.x-k8s.io/node=fake
        - --node-lease-duration-seconds=40
        - --config=/etc/kwok/node-initialize.yaml,/etc/kwok/pod-ready.yaml,/etc/kwok/gpu-holder.yaml,/etc/kwok/pod-delete.yaml
        volumeMounts:
        - {name: stages, mountPath: /etc/kwok}
      volumes:
      - name: config
        configMap: {name: cloud}
      # The stages tell KWOK how to change the status of nodes and pods. install.sh creates this ConfigMap from KWOK's
      # own files.
      - name: stages
        configMap: {name: kwok}
