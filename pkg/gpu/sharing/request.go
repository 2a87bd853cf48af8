// Package sharing has the conventions for pods that share GPUs.
//
// Annotations of KAI Scheduler request a part of a GPU. The pod itself requests no GPU of the kubelet. Instead, a pod
// of capmgr, the holder, takes the whole GPU, so that the kubelet gives it to no other pod, and reports its UUID. The
// pods that share the GPU get the UUID in the environment variable NVIDIA_VISIBLE_DEVICES, by which NVIDIA's container
// runtime adds the GPU to a container.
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

// Request is what a pod requests of GPUs that it shares with other pods. The zero value requests nothing.
type Request struct {
	GPUs      int    // that it shares with other pods
	MilliGPU  int64  // thousandths of each of them; 0 if Memory is set
	Memory    int64  // bytes of each of them; 0 if MilliGPU is set
	Container string // that uses them
	SharesSMs bool   // its compute mode is sm-sharing, not time-slicing
}

// String is equal for requests that no GPU can tell apart.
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

	// The key of an annotation for one container is the prefix, its name and a suffix.
	containerPrefix = "nvidia.com/container."
	requestSuffix   = ".gpu-memory.request"
	limitSuffix     = ".gpu-memory.limit"
	modeSuffix      = ".gpu-compute.mode"

	// Compute modes. The processes on a GPU either take turns, or are all clients of MPS.
	timeSlicing = "time-slicing"
	smSharing   = "sm-sharing"
)

// IsAnnotation reports whether an annotation says what a pod requests of shared GPUs.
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

// containerOf returns the container in the key of an annotation with a suffix.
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

// Validate returns what else is wrong with the annotations of a new pod. RequestOf accepts it, so that a pod that
// already runs keeps its GPUs.
func (r Request) Validate(annotations map[string]string) error {
	key := containerPrefix + r.Container + modeSuffix
	if mode, ok := annotations[key]; ok && mode != timeSlicing && mode != smSharing {
		return fmt.Errorf("annotation %s: %q is neither %s nor %s", key, mode, timeSlicing, smSharing)
	}
	key = containerPrefix + r.Container + limitSuffix
	if text, ok := annotations[key]; ok {
		limit, valid := parseMemory(text)
		if !valid {
			return notMemory(key, text)
		}
		if limit < r.Memory {
			return fmt.Errorf("annotation %s: %s is less than the request; raise the limit or lower the request",
				key, text)
		}
	}
	return nil
}

// amountKeys returns the annotations that say how much of each GPU is used, sorted. The request of a container takes
// precedence, as in KAI Scheduler, and a limit is the default of the request.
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
			return notMemory(key, text)
		}
		r.Memory = memory
		r.Container, _, _ = strings.Cut(strings.TrimPrefix(key, containerPrefix), ".") // its name has no dots
	}
	return nil
}

func notMemory(key, text string) error {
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
