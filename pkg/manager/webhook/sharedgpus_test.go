package webhook

import (
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func TestSharedGPUs(t *testing.T) {
	const portion = `"valueFrom":{"fieldRef":{"fieldPath":"metadata.annotations['capmgr.io/gpu-portion']"}}`
	const visible = `{"name":"NVIDIA_VISIBLE_DEVICES","valueFrom":{"fieldRef":{"fieldPath":"metadata.annotations['capmgr.io/visible-gpus']"}}}` +
		`,{"name":"GPU_PORTION",` + portion + `},{"name":"RUNAI_NUM_OF_GPUS",` + portion + `}`
	const limit = `"nvidia.com/container.main.gpu-memory.limit":"2Gi"`
	const hidden = `"env":[{"name":"NVIDIA_VISIBLE_DEVICES","value":"void"}]`
	const tolerations = `"tolerations":[{"key":"nvidia.com/gpu","operator":"Exists"}]`
	for name, tt := range map[string]struct {
		runtimeClass, pod string
		want              string // want is empty if the pod stays unchanged.
		denied            string
	}{
		"a pod": {
			pod:  `{"metadata":{"annotations":{"gpu-fraction":"0.5"}},"spec":{"schedulerName":"capmgr","containers":[{"name":"main","env":[{"name":"A","value":"1"}]}]}}`,
			want: `{"metadata":{"annotations":{"gpu-fraction":"0.5","capmgr.io/visible-gpus":""}},"spec":{"schedulerName":"capmgr",` + tolerations + `,"containers":[{"name":"main","env":[` + visible + `,{"name":"A","value":"1"}]}]}}`,
		},
		"with a runtime class": {
			runtimeClass: "nvidia",
			pod:          `{"metadata":{"annotations":{"gpu-memory":"2000","capmgr.io/visible-gpus":"all"}},"spec":{"schedulerName":"capmgr","tolerations":[{"operator":"Exists"}],"containers":[{"name":"main"}]}}`,
			want:         `{"metadata":{"annotations":{"gpu-memory":"2000","capmgr.io/visible-gpus":""}},"spec":{"schedulerName":"capmgr","runtimeClassName":"nvidia","tolerations":[{"operator":"Exists"}],"containers":[{"name":"main","env":[` + visible + `]}]}}`,
		},
		"a Ray worker that KubeRay starts without GPUs": {
			pod: `{"metadata":{"annotations":{"gpu-fraction":"0.5","gpu-fraction-num-devices":"2"},"labels":{"ray.io/is-ray-node":"yes"}},"spec":{"schedulerName":"capmgr","containers":[{"name":"ray","args":["ray start --num-gpus=0"]},{"name":"side"}]}}`,
			want: `{"metadata":{"annotations":{"gpu-fraction":"0.5","gpu-fraction-num-devices":"2","capmgr.io/visible-gpus":""},"labels":{"ray.io/is-ray-node":"yes"}},"spec":{"schedulerName":"capmgr",` + tolerations +
				`,"containers":[{"name":"ray","args":["ray start --num-gpus=0"],"env":[` + visible +
				`,{"name":"RAY_OVERRIDE_RESOURCES","value":"{\"GPU\": 2}"}]},{"name":"side",` + hidden + `}]}}`,
		},
		"a Ray worker with a number of GPUs": {
			pod:  `{"metadata":{"annotations":{"gpu-fraction":"0.5"},"labels":{"ray.io/is-ray-node":"yes"}},"spec":{"schedulerName":"capmgr","containers":[{"name":"ray","args":["ray start --num-gpus=4"]}]}}`,
			want: `{"metadata":{"annotations":{"gpu-fraction":"0.5","capmgr.io/visible-gpus":""},"labels":{"ray.io/is-ray-node":"yes"}},"spec":{"schedulerName":"capmgr",` + tolerations + `,"containers":[{"name":"ray","args":["ray start --num-gpus=4"],"env":[` + visible + `]}]}}`,
		},
		"only a limit": {
			pod: `{"metadata":{"annotations":{` + limit +
				`}},"spec":{"schedulerName":"capmgr","containers":[{"name":"main"}]}}`,
			want: `{"metadata":{"annotations":{` + limit +
				`,"capmgr.io/visible-gpus":""}},"spec":{"schedulerName":"capmgr",` +
				tolerations + `,"containers":[{"name":"main","env":[` + visible + `]}]}}`,
		},
		"an unknown compute mode": {
			pod: `{"metadata":{"annotations":{` + limit + `,"nvidia.com/container.main.gpu-compute.mode":"mps"}},` +
				`"spec":{"schedulerName":"capmgr","containers":[{"name":"main"}]}}`,
			denied: `annotation nvidia.com/container.main.gpu-compute.mode: "mps" is neither time-slicing nor sm-sharing`,
		},
		"an init container": {
			pod: `{"metadata":{"annotations":{"gpu-fraction":"0.5","gpu-fraction-container-name":"load"}},"spec":{"schedulerName":"capmgr","containers":[{"name":"main"}],"initContainers":[{"name":"load"}]}}`,
			want: `{"metadata":{"annotations":{"gpu-fraction":"0.5","gpu-fraction-container-name":"load","capmgr.io/visible-gpus":""}},"spec":{"schedulerName":"capmgr",` + tolerations +
				`,"containers":[{"name":"main",` + hidden +
				`}],"initContainers":[{"name":"load","env":[` + visible + `]}]}}`,
		},
		"a pod of KAI Scheduler": {
			pod: `{"metadata":{"annotations":{"gpu-fraction":"0.5"}},"spec":{"schedulerName":"kai-scheduler","containers":` +
				`[{"name":"main","env":[{"name":"NVIDIA_VISIBLE_DEVICES","valueFrom":{"configMapKeyRef":{"name":"main-gpus","key":"NVIDIA_VISIBLE_DEVICES"}}}]}]}}`,
		},
		"another scheduler": {
			pod: `{"metadata":{"annotations":{"gpu-fraction":"0.5"}},"spec":{"schedulerName":"kai","containers":[{"name":"main"}]}}`,
		},
		"no part of a GPU": {pod: `{"spec":{"schedulerName":"capmgr","containers":[{"name":"main"}]}}`},
		"a literal value": {
			pod: `{"metadata":{"annotations":{"gpu-fraction":"0.5"}},"spec":{"schedulerName":"capmgr","containers":[{"name":"main"},{"name":"side","env":[{"name":"NVIDIA_VISIBLE_DEVICES","value":"all"}]}]}}`, denied: "the container side sets NVIDIA_VISIBLE_DEVICES, which could give it any GPU of its node: remove the variable",
		},
		"more than a whole GPU": {
			pod: `{"metadata":{"annotations":{"gpu-fraction":"2"}},"spec":{"schedulerName":"capmgr","containers":[{"name":"main"}]}}`, denied: `annotation gpu-fraction: "2" is not a number between 0 and 1; for whole GPUs, request nvidia.com/gpu`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := &GPUSharer{SchedulerNames: v1alpha1.DefaultSchedulerNames(), RuntimeClassName: tt.runtimeClass}
			got, response := review(t, s.Pods(), tt.pod)
			if response.Allowed != (tt.denied == "") || tt.denied != "" && response.Result.Message != tt.denied {
				t.Fatalf("allowed: %v, %+v; want the message %q", response.Allowed, response.Result, tt.denied)
			}
			if tt.want == "" {
				tt.want = tt.pod
			}
			compareJSON(t, tt.want, got)
		})
	}
}
