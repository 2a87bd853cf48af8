apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu.nvidia.com}
spec:
  selectors: [{cel: {expression: 'device.driver == "gpu.nvidia.com"'}}]
{{range 2}}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: worker-{{.}}}
spec:
  driver: gpu.nvidia.com
  nodeName: worker-{{.}}
  pool: {name: worker-{{.}}, generation: 1, resourceSliceCount: 1}
  devices: [{{range 8}}{name: gpu-{{.}}}, {{end}}]
{{end}}
