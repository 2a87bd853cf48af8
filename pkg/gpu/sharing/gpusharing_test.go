package sharing_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

func TestRequest(t *testing.T) {
	const none = ""
	for name, tt := range map[string]struct {
		annotations map[string]string
		want        sharing.Request
		err         string
	}{
		"nothing": {map[string]string{"gpu-fraction-container-name": "side"},
			sharing.Request{}, none},
		"a part": {map[string]string{"gpu-fraction": "0.5"},
			sharing.Request{GPUs: 1, MilliGPU: 500, Container: "main"}, none},
		"a third": {map[string]string{"gpu-fraction": "0.3333333"},
			sharing.Request{GPUs: 1, MilliGPU: 333, Container: "main"}, none},
		"a tiny part": {map[string]string{"gpu-fraction": "0.0001"},
			sharing.Request{GPUs: 1, MilliGPU: 1, Container: "main"}, none},
		"parts of several": {map[string]string{"gpu-fraction": "0.25", "gpu-fraction-num-devices": "2"},
			sharing.Request{GPUs: 2, MilliGPU: 250, Container: "main"}, none},
		"memory": {map[string]string{"gpu-memory": "2000"},
			sharing.Request{GPUs: 1, Memory: 2000 << 20, Container: "main"}, none},
		"memory for a container": {map[string]string{"nvidia.com/container.side.gpu-memory.request": "2Gi"},
			sharing.Request{GPUs: 1, Memory: 2 << 30, Container: "side"}, none},
		"another container": {map[string]string{"gpu-fraction": "0.5", "gpu-fraction-container-name": "init"},
			sharing.Request{GPUs: 1, MilliGPU: 500, Container: "init"}, none},
		"a whole GPU": {map[string]string{"gpu-fraction": "1"}, sharing.Request{},
			`annotation gpu-fraction: "1" is not a number between 0 and 1; for whole GPUs, request nvidia.com/gpu`},
		"not a number": {map[string]string{"gpu-fraction": "NaN"}, sharing.Request{},
			`annotation gpu-fraction: "NaN" is not a number between 0 and 1; for whole GPUs, request nvidia.com/gpu`},
		"memory with a unit": {map[string]string{"gpu-memory": "2Gi"}, sharing.Request{},
			`annotation gpu-memory: "2Gi" is not a number of MiB, such as 2000`},
		"an absurd quantity": {
			map[string]string{"nvidia.com/container.main.gpu-memory.request": "1E-2000000000"}, sharing.Request{},
			`annotation nvidia.com/container.main.gpu-memory.request: "1E-2000000000" is not an amount of memory, such as 2Gi`,
		},
		"no GPUs": {map[string]string{"gpu-fraction": "0.5", "gpu-fraction-num-devices": "0"},
			sharing.Request{}, `annotation gpu-fraction-num-devices: "0" is not a number from 1 to 64`},
		"only the number of GPUs": {map[string]string{"gpu-fraction-num-devices": "2"},
			sharing.Request{}, `annotation gpu-fraction-num-devices requires gpu-fraction or gpu-memory`},
		"part and memory": {map[string]string{"gpu-memory": "2000", "gpu-fraction": "0.5"},
			sharing.Request{}, `only one of these annotations can be set: gpu-fraction, gpu-memory`},
		"a container that is absent": {map[string]string{"gpu-fraction": "0.5", "gpu-fraction-container-name": "x"},
			sharing.Request{}, `the container "x", which is to share a GPU, does not exist`},
		"beside a whole GPU": {map[string]string{"gpu-fraction": "0.5", "whole": "yes"}, sharing.Request{},
			`the container side requests whole GPUs, and annotations a part of one; remove either`},
	} {
		t.Run(name, func(t *testing.T) {
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: tt.annotations},
				Spec: corev1.PodSpec{
					Containers:     []corev1.Container{{Name: "main"}, {Name: "side"}},
					InitContainers: []corev1.Container{{Name: "init"}},
				}}
			if tt.annotations["whole"] != "" {
				pod.Spec.Containers[1].Resources.Limits = corev1.ResourceList{"nvidia.com/gpu": resource.MustParse("1")}
			}
			got, err := sharing.RequestOf(pod)
			message := none
			if err != nil {
				message = err.Error()
			}
			if got != tt.want || message != tt.err {
				t.Errorf("got %+v and error %q, want %+v and %q", got, message, tt.want, tt.err)
			}
		})
	}
}

func TestHeldGPU(t *testing.T) {
	ended := func(code int32, message string) corev1.ContainerState {
		return corev1.ContainerState{
			Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Message: message, Reason: "Error"},
		}
	}
	for name, tt := range map[string]struct {
		phase     corev1.PodPhase
		now, last corev1.ContainerState
		want, err string
	}{
		"starting": {corev1.PodPending, corev1.ContainerState{}, corev1.ContainerState{}, "", ""},
		"reported": {corev1.PodRunning, ended(0, "GPU-1"), corev1.ContainerState{}, "GPU-1", ""},
		"no GPU": {corev1.PodPending, ended(1, "it is not set"),
			corev1.ContainerState{}, "", "it is not set"},
		"restarted without a GPU": {corev1.PodPending, corev1.ContainerState{
			Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff", Message: "back-off"},
		}, ended(1, "it is not set"), "", "it is not set"},
		"no image": {corev1.PodPending, corev1.ContainerState{
			Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff", Message: "not found"},
		}, corev1.ContainerState{}, "", "ImagePullBackOff: not found"},
		"rejected by the kubelet": {corev1.PodFailed, corev1.ContainerState{},
			corev1.ContainerState{}, "", "no GPU is free"},
	} {
		t.Run(name, func(t *testing.T) {
			pod := sharing.HolderConfig{Namespace: "capmgr-system"}.Holder("g", "n")
			pod.Status = corev1.PodStatus{Phase: tt.phase, Message: "no GPU is free",
				InitContainerStatuses: []corev1.ContainerStatus{
					{Name: pod.Spec.InitContainers[0].Name, State: tt.now, LastTerminationState: tt.last},
				}}
			got, err := sharing.HeldGPU(pod)
			if got != tt.want || (err == nil) != (tt.err == "") || err != nil && err.Error() != tt.err {
				t.Errorf("got %q and %v, want %q and %q", got, err, tt.want, tt.err)
			}
		})
	}
}

func TestHeldGroup(t *testing.T) {
	holder := sharing.HolderConfig{Namespace: "capmgr-system"}.Holder("g", "n")
	if got := sharing.HeldGroup(holder, "capmgr-system"); got != "g" {
		t.Errorf("the holder has the group %q", got)
	}
	holder.Namespace = "ml" // Users can create pods in this namespace.
	if got := sharing.HeldGroup(holder, "capmgr-system"); got != "" {
		t.Errorf("a pod of a user holds the GPU of group %q", got)
	}
}

// In TestAnnotationsOfContainers, err is the error from RequestOf or, if that succeeds, from Validate.
func TestAnnotationsOfContainers(t *testing.T) {
	const (
		request = "nvidia.com/container.side.gpu-memory.request"
		limit   = "nvidia.com/container.side.gpu-memory.limit"
		mode    = "nvidia.com/container.side.gpu-compute.mode"
	)
	type annotations = map[string]string
	side := sharing.Request{GPUs: 1, Memory: 2 << 30, Container: "side"}
	sharesSMs := sharing.Request{GPUs: 1, Memory: 2 << 30, Container: "side", SharesSMs: true}
	half := sharing.Request{GPUs: 1, MilliGPU: 500, Container: "main"}
	for name, tt := range map[string]struct {
		annotations annotations
		want        sharing.Request
		err         string
	}{
		"only a limit":              {annotations{limit: "2Gi"}, side, ""},
		"request and limit":         {annotations{request: "2Gi", limit: "4Gi"}, side, ""},
		"request and gpu-memory":    {annotations{request: "2Gi", "gpu-memory": "1"}, side, ""},
		"part and limit":            {annotations{"gpu-fraction": "0.5", limit: "2Gi"}, half, ""},
		"only a mode":               {annotations{mode: "sm-sharing"}, sharing.Request{}, ""},
		"sm-sharing":                {annotations{request: "2Gi", mode: "sm-sharing"}, sharesSMs, ""},
		"time-slicing":              {annotations{request: "2Gi", mode: "time-slicing"}, side, ""},
		"mode of another container": {annotations{"gpu-fraction": "0.5", mode: "sm-sharing"}, half, ""},
		"an unknown mode": {annotations{request: "2Gi", mode: "mps"},
			side, "neither time-slicing nor sm-sharing"},
		"a limit below the request":  {annotations{request: "2Gi", limit: "1Gi"}, side, "1Gi is less than the request"},
		"a limit that is no amount":  {annotations{limit: "much"}, sharing.Request{}, "is not an amount of memory"},
		"a second one that is wrong": {annotations{request: "2Gi", limit: "0"}, side, "is not an amount of memory"},
	} {
		t.Run(name, func(t *testing.T) {
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: tt.annotations},
				Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main"}, {Name: "side"}}}}
			got, err := sharing.RequestOf(pod)
			if err == nil {
				err = got.Validate(tt.annotations)
			}
			if got != tt.want || (err == nil) != (tt.err == "") ||
				err != nil && !strings.Contains(err.Error(), tt.err) {
				t.Errorf("got %+v and %v, want %+v and an error with %q", got, err, tt.want, tt.err)
			}
		})
	}
}
