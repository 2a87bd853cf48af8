# KubeRay's own manifests, which tools/build.sh copies.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../../_output/share/kuberay/operator/default]
patches:
- target: {kind: Deployment}
  patch: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: kuberay-operator}
    spec:
      template:
        spec:
          containers:
          - name: kuberay-operator
            env:
            - {name: RAYJOB_STATUS_CHECK_TIMEOUT_SECONDS, value: "3600"}
            # Simulated Ray heads have no dashboards. cloud.yaml runs one for all of them.
            - {name: HTTP_PROXY, value: "http://ray-dashboards.capmgr-system:8265"}
          nodeSelector: {node-role.kubernetes.io/control-plane: ""}
          tolerations:
          - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
