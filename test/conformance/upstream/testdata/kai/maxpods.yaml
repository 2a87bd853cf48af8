# The test skips itself unless a node has a resource with the name gpu.
apiVersion: v1
kind: Node
metadata: {name: small, labels: {kubernetes.io/hostname: small}}
status:
  capacity: {cpu: "16", memory: 64Gi, pods: "20", ephemeral-storage: 100Gi, gpu: "1"}
