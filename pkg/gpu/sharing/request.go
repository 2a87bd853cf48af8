// Package sharing implements the conventions for pods that share GPUs.
//
// A pod requests a part of a GPU with KAI Scheduler's annotations, and requests no GPU from the kubelet. Instead, capmgr runs a holder
// pod, which takes the whole GPU so that the kubelet gives it to no other pod, and reports its UUID. The pods that share the GPU get
// this UUID in the environment variable NVIDIA_VISIBLE_DEVICES, which makes NVIDIA's container runtime add the GPU to their containers.
package sharing

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Request describes the parts of shared GPUs that a pod requests. The zero value requests nothing.
type Request struct {
	GPUs      int    // This is the number of GPUs that the pod shares with other pods.
	MilliGPU  int64  // This is the part of each GPU in thousandths. It is 0 if Memory is set.
	Memory    int64  // This is the part of each GPU in bytes. It is 0 if MilliGPU is set.
	Container string // This is the container that uses the GPUs.
	SharesSMs bool   // The compute mode is sm-sharing rather than time-slicing.
}

// String describes the request. Requests that make the same demands on a GPU have the same text, whichever container they are for.
func (r Request) String() string {
	text := fmt.Sprintf("%d GPUs, %d thousandths or %d bytes of each", r.GPUs, r.MilliGPU, r.Memory)
	if r.SharesSMs {
		text += ", " + smSharing
	}
	return text
}

const (
	// maxGPUs is more than any node has.
	maxGPUs = 64
	// maxMemory is more than any GPU has, in bytes.
	maxMemory = 1 << 50

	// The key of a per-container annotation consists of the prefix, the container's name and a suffix.
	containerPrefix = "nvidia.com/container."
	requestSuffix   = ".gpu-memory.request"
	limitSuffix     = ".gpu-memory.limit"
	modeSuffix      = ".gpu-compute.mode"

	// These are the compute modes. The processes on a GPU either take turns, or are all clients of MPS.
	timeSlicing = "time-slicing"
	smSharing   = "sm-sharing"
)

// IsAnnotation reports whether an annotation is part of a pod's request for shared GPUs.
func IsAnnotation(key string) bool {
	_, isMode := containerOf(key, modeSuffix)
	return isMode || isAmount(key) || key == v1alpha1.GPUFractionContainerAnnotation
}

// isAmount reports whether an annotation says how much a pod requests.
func isAmount(key string) bool {
	switch key {
	case v1alpha1.GPUFractionAnnotation, v1alpha1.GPUMemoryAnnotation, v1alpha1.GPUFractionDevicesAnnotation:
		return true
	}
	return strings.HasPrefix(key, containerPrefix) &&
		(strings.HasSuffix(key, requestSuffix) || strings.HasSuffix(key, limitSuffix))
}

// IsRequested reports whether the annotations of a pod request a part of a GPU.
func IsRequested(annotations map[string]string) bool {
	for key := range annotations {
		if isAmount(key) {
			return true
		}
	}
	return false
}

// containerOf returns the container name in the key of a per-container annotation that has the given suffix.
func containerOf(key, suffix string) (name string, ok bool) {
	name, ok = strings.CutPrefix(key, containerPrefix)
	if !ok {
		return "", false
	}
	return strings.CutSuffix(name, suffix)
}

// RequestOf reads the annotations of a pod. The error names the annotation that is wrong.
func RequestOf(pod *corev1.Pod) (Request, error) {
	if !IsRequested(pod.Annotations) {
		return Request{}, nil
	}
	r := Request{GPUs: 1, Container: pod.Annotations[v1alpha1.GPUFractionContainerAnnotation]}
	if err := r.readAmount(pod.Annotations); err != nil {
		return Request{}, err
	}
	if text, ok := pod.Annotations[v1alpha1.GPUFractionDevicesAnnotation]; ok {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > maxGPUs {
			return Request{}, fmt.Errorf("annotation %s: %q is not a number from 1 to %d",
				v1alpha1.GPUFractionDevicesAnnotation, text, maxGPUs)
		}
		r.GPUs = n
	}
	containers := slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers)
	if r.Container == "" && len(containers) > 0 {
		r.Container = containers[0].Name
	}
	if !slices.ContainsFunc(containers, func(c corev1.Container) bool { return c.Name == r.Container }) {
		return Request{}, fmt.Errorf("the container %q, which is to share a GPU, does not exist", r.Container)
	}
	for _, c := range containers {
		for _, list := range []corev1.ResourceList{c.Resources.Requests, c.Resources.Limits} {
			if gpus := list[v1alpha1.GPUResource]; !gpus.IsZero() {
				return Request{}, fmt.Errorf(
					"the container %s requests whole GPUs, and annotations a part of one; remove either", c.Name)
			}
		}
	}
	r.SharesSMs = pod.Annotations[containerPrefix+r.Container+modeSuffix] == smSharing
	return r, nil
}

// Validate makes additional checks on the annotations of a new pod. RequestOf tolerates these mistakes, so that a pod that is already
// running keeps its GPUs.
func (r Request) Validate(annotations map[string]string) error {
	key := containerPrefix + r.Container + modeSuffix
	if mode, ok := annotations[key]; ok && mode != timeSlicing && mode != smSharing {
		return fmt.Errorf("annotation %s: %q is neither %s nor %s", key, mode, timeSlicing, smSharing)
	}
	key = containerPrefix + r.Container + limitSuffix
	if text, ok := annotations[key]; ok {
		limit, valid := parseMemory(text)
		if !valid {
			return invalidMemoryError(key, text)
		}
		if limit < r.Memory {
			return fmt.Errorf("annotation %s: %s is less than the request; raise the limit or lower the request",
				key, text)
		}
	}
	return nil
}

// amountKeys returns the sorted keys of the annotations that say how much of each GPU is used. As in KAI Scheduler, a container's
// request takes precedence over the pod-wide annotations. A limit is used only if there is no request at all.
func amountKeys(annotations map[string]string) []string {
	var requests, ofPod, limits []string
	for key := range annotations {
		switch {
		case !isAmount(key) || key == v1alpha1.GPUFractionDevicesAnnotation:
		case strings.HasSuffix(key, requestSuffix):
			requests = append(requests, key)
		case strings.HasSuffix(key, limitSuffix):
			limits = append(limits, key)
		default:
			ofPod = append(ofPod, key)
		}
	}
	for _, keys := range [][]string{requests, ofPod, limits} {
		if len(keys) > 0 {
			slices.Sort(keys)
			return keys
		}
	}
	return nil
}

// readAmount reads the annotation that says how much of each GPU is used.
func (r *Request) readAmount(annotations map[string]string) error {
	keys := amountKeys(annotations)
	if len(keys) == 0 {
		return fmt.Errorf("annotation %s requires %s or %s",
			v1alpha1.GPUFractionDevicesAnnotation, v1alpha1.GPUFractionAnnotation, v1alpha1.GPUMemoryAnnotation)
	}
	if len(keys) > 1 {
		return errors.New("only one of these annotations can be set: " + strings.Join(keys, ", "))
	}
	key, text := keys[0], annotations[keys[0]]
	switch key {
	case v1alpha1.GPUFractionAnnotation:
		fraction, err := strconv.ParseFloat(text, 64)
		if err != nil || !(fraction > 0 && fraction < 1) {
			return fmt.Errorf("annotation %s: %q is not a number between 0 and 1; for whole GPUs, request %s",
				key, text, v1alpha1.GPUResource)
		}
		r.MilliGPU = min(max(int64(math.Round(fraction*1000)), 1), 999)
	case v1alpha1.GPUMemoryAnnotation:
		mebibytes, err := strconv.ParseInt(text, 10, 64)
		if err != nil || mebibytes < 1 || mebibytes > maxMemory>>20 {
			return fmt.Errorf("annotation %s: %q is not a number of MiB, such as 2000", key, text)
		}
		r.Memory = mebibytes << 20
	default:
		memory, ok := parseMemory(text)
		if !ok {
			return invalidMemoryError(key, text)
		}
		r.Memory = memory
		r.Container, _, _ = strings.Cut(strings.TrimPrefix(key, containerPrefix), ".") // A container name has no dots.
	}
	return nil
}

func invalidMemoryError(key, text string) error {
	return fmt.Errorf("annotation %s: %q is not an amount of memory, such as 2Gi", key, text)
}

// parseMemory parses a quantity of bytes. Exponents are refused, because parsing absurd ones takes hours.
func parseMemory(text string) (bytes int64, ok bool) {
	if strings.ContainsAny(text, "eE") || len(text) > 20 {
		return 0, false
	}
	q, err := resource.ParseQuantity(text)
	if err != nil || q.Cmp(*resource.NewQuantity(maxMemory, resource.BinarySI)) > 0 {
		return 0, false
	}
	return q.Value(), q.Value() > 0
}
