# The operator runs as a process, but capmgr doctor looks for its Deployment.
apiVersion: apps/v1
kind: Deployment
metadata: {name: kuberay-operator, namespace: default}
spec:
  selector: {matchLabels: {app: kuberay}}
  template:
    metadata: {labels: {app: kuberay}}
    spec:
      containers: [{name: kuberay-operator, image: "quay.io/kuberay/operator:v1.8.0", env: [{name: RAYJOB_STATUS_CHECK_TIMEOUT_SECONDS, value: "3600"}]}]
