package webhook

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"gomodules.xyz/jsonpatch/v2"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// SharedGPUsPath is the URL path at which GPUSharer is served.
const SharedGPUsPath = "/shared-gpus"

// GPUSharer prepares pods that share GPUs, so that capmgr can choose their GPUs later, when it binds them.
type GPUSharer struct {
	// SchedulerNames are the scheduler names that capmgr answers to.
	SchedulerNames []string
	// RuntimeClassName selects NVIDIA's container runtime. It is empty if that runtime is the default on the nodes.
	RuntimeClassName string
}

// Pods handles the creation of pods whose annotations request a part of a GPU.
func (s *GPUSharer) Pods() admission.Handler {
	return admission.HandlerFunc(func(_ context.Context, r admission.Request) admission.Response {
		p := &corev1.Pod{}
		if err := json.Unmarshal(r.Object.Raw, p); err != nil {
			return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode object: %w", err))
		}
		if !sharing.IsRequested(p.Annotations) || !slices.Contains(s.SchedulerNames, p.Spec.SchedulerName) {
			return admission.Allowed("")
		}
		shared, err := requestOf(p)
		switch {
		case err == nil:
			return admission.Patched("", s.patch(p, shared)...)
		case p.Spec.SchedulerName == kaiScheduler: // KAI Scheduler may still be running, and may be able to schedule the pod.
			return admission.Allowed("").WithWarnings("capmgr does not schedule this pod: " + err.Error())
		}
		return admission.Denied(err.Error())
	})
}

// kaiScheduler is the scheduler name of KAI Scheduler, which capmgr can replace.
const kaiScheduler = "kai-scheduler"

// requestOf returns a pod's request for shared GPUs. It returns an error if the request is invalid, or if the pod could access other GPUs.
func requestOf(p *corev1.Pod) (sharing.Request, error) {
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		if hasEnv(&c, sharing.VisibleDevices) {
			return sharing.Request{},
				fmt.Errorf("the container %s sets %s, which could give it any GPU of its node: "+
					"remove the variable", c.Name, sharing.VisibleDevices)
		}
	}
	shared, err := sharing.RequestOf(p)
	if err != nil {
		return shared, err
	}
	return shared, shared.Validate(p.Annotations)
}

// portionVariables are the environment variables that tell a program which fraction of a GPU it has. KAI Scheduler sets the same ones.
var portionVariables = []string{"GPU_PORTION", "RUNAI_NUM_OF_GPUS"}

func fromAnnotation(name, key string) corev1.EnvVar {
	field := &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + key + "']"}
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: field}}
}

func hasEnv(c *corev1.Container, name string) bool {
	return slices.ContainsFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name == name })
}

// patch makes the container read its GPUs from an annotation, which stays empty until the pod is bound. It also adds what a pod
// with whole GPUs would get automatically: a toleration for GPU nodes, like the one from the ExtendedResourceToleration
// admission plugin, and the number of GPUs for Ray.
func (s *GPUSharer) patch(p *corev1.Pod, shared sharing.Request) []jsonpatch.Operation {
	patch := []jsonpatch.Operation{
		jsonpatch.NewOperation("add", "/metadata/annotations/"+escaped(v1alpha1.VisibleGPUsAnnotation), ""),
	}
	for list, containers := range map[string][]corev1.Container{
		"containers":     p.Spec.Containers,
		"initContainers": p.Spec.InitContainers,
	} {
		patch = append(patch, hideGPUs(list, containers, shared.Container)...)
		k := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == shared.Container })
		if k < 0 {
			continue
		}
		c := &containers[k]
		env := []corev1.EnvVar{fromAnnotation(sharing.VisibleDevices, v1alpha1.VisibleGPUsAnnotation)}
		for _, name := range portionVariables {
			if !hasEnv(c, name) {
				env = append(env, fromAnnotation(name, v1alpha1.GPUPortionAnnotation))
			}
		}
		if needsRayGPUs(p, c) {
			env = append(env, corev1.EnvVar{Name: rayResources, Value: fmt.Sprintf(`{"GPU": %d}`, shared.GPUs)})
		}
		patch = append(patch, jsonpatch.NewOperation("add",
			fmt.Sprintf("/spec/%s/%d/env", list, k), append(env, c.Env...)))
	}
	if !slices.ContainsFunc(p.Spec.Tolerations, func(t corev1.Toleration) bool {
		return t.Operator == corev1.TolerationOpExists && (t.Key == "" || t.Key == v1alpha1.GPUResource)
	}) {
		tolerations := append(slices.Clip(p.Spec.Tolerations), corev1.Toleration{
			Key:      v1alpha1.GPUResource,
			Operator: corev1.TolerationOpExists,
		})
		patch = append(patch, jsonpatch.NewOperation("add", "/spec/tolerations", tolerations))
	}
	if s.RuntimeClassName != "" && p.Spec.RuntimeClassName == nil {
		patch = append(patch, jsonpatch.NewOperation("add", "/spec/runtimeClassName", s.RuntimeClassName))
	}
	return patch
}

// hideGPUs hides the node's GPUs from all containers except one. CUDA images can access all GPUs by default.
func hideGPUs(list string, containers []corev1.Container, except string) (patch []jsonpatch.Operation) {
	for k := range containers {
		if c := &containers[k]; c.Name != except {
			env := append([]corev1.EnvVar{{Name: sharing.VisibleDevices, Value: "void"}}, c.Env...)
			patch = append(patch, jsonpatch.NewOperation("add", fmt.Sprintf("/spec/%s/%d/env", list, k), env))
		}
	}
	return patch
}

// escaped escapes a key for use in a JSON pointer.
func escaped(key string) string { return strings.ReplaceAll(key, "/", "~1") }

// rayResources is the environment variable that overrides the resources in the flags of `ray start`.
const rayResources = "RAY_OVERRIDE_RESOURCES"

// positiveGPUs matches the `ray start` flag that results when a user sets a number of GPUs in rayStartParams.
var positiveGPUs = regexp.MustCompile(`--num-gpus=['"]?[1-9]`)

// needsRayGPUs reports whether a container starts Ray without saying how many GPUs it has. KubeRay only considers whole GPUs,
// so since version 1.8 it starts such a container with zero GPUs.
func needsRayGPUs(p *corev1.Pod, c *corev1.Container) bool {
	return p.Labels["ray.io/is-ray-node"] == "yes" && c.Name == p.Spec.Containers[0].Name && !hasEnv(c, rayResources) &&
		!slices.ContainsFunc(c.Args, positiveGPUs.MatchString)
}
