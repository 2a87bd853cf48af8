# A real kubelet copies a container's termination log into the status of its pod, which is how the pods that hold shared
# GPUs report their GPU. This stage makes KWOK do the same.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: gpu-holder
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchLabels: {app.kubernetes.io/name: capmgr-gpu-holder}
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: .status.phase, operator: In, values: [Running]}
    - {key: ".status.initContainerStatuses.[0].state.terminated.message", operator: DoesNotExist}
  next:
    statusTemplate: |
      initContainerStatuses:
      {{ range .spec.initContainers }}
      - name: {{ .name | Quote }}
        image: {{ .image | Quote }}
        ready: true
        restartCount: 0
        state:
          terminated: {exitCode: 0, reason: Completed, message: GPU-{{ $.metadata.uid }}, startedAt: {{ Now | Quote }}, finishedAt: {{ Now | Quote }}}
      {{ end }}
