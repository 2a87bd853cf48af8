package ray

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// HostOf returns the resources and labels that a node of the i-th worker group will declare to Ray. KubeRay takes them
// from the group's resources, rayStartParams and the first container, in this order. The GPU model is unknown before
// a node has started.
func HostOf(rc *rayv1.RayCluster, i int) (demand.Shape, map[string]string) {
	g := &rc.Spec.WorkerGroupSpecs[i]
	params := maps.Clone(g.RayStartParams)
	if params == nil {
		params = map[string]string{}
	}
	custom := applyGroupResources(params, g.Resources)
	if text := params["resources"]; custom == nil && text != "" {
		custom = parseCustom(text)
	}
	if len(g.Template.Spec.Containers) > 0 {
		inferStartParams(params, g.Template.Spec.Containers[0].Resources)
	}
	shared, err := sharing.RequestOf(&corev1.Pod{ObjectMeta: g.Template.ObjectMeta, Spec: g.Template.Spec})
	if _, there := params["num-gpus"]; !there && err == nil && shared.GPUs > 0 { // capmgr's webhook passes this number to Ray.
		params["num-gpus"] = strconv.Itoa(shared.GPUs)
	}
	var shape demand.Shape
	shape.MilliCPU = 1000 * parsed(params["num-cpus"])
	shape.MilliGPU = 1000 * parsed(params["num-gpus"])
	shape.Memory = parsed(params["memory"])
	for _, name := range slices.Sorted(maps.Keys(custom)) {
		if model, ok := strings.CutPrefix(name, demand.AcceleratorPrefix); ok {
			shape.Accelerator = model
			continue
		}
		shape.Custom = append(shape.Custom, demand.Custom{
			Name:  name,
			Milli: int64(math.Round(min(custom[name], maxAmount) * 1000)),
		})
	}
	labels := declaredLabels(g)
	shape.Accelerator = cmp.Or(shape.Accelerator, labels[demand.AcceleratorLabel])
	if labels[demand.AcceleratorLabel] == "" && shape.Accelerator != "" {
		labels[demand.AcceleratorLabel] = shape.Accelerator
	}
	return shape, labels
}

// declaredLabels returns the Ray labels that the spec of a worker group gives its nodes. The field labels replaces the
// start parameter of the same name, which is a list such as "a=b,c=d" or a JSON object.
func declaredLabels(g *rayv1.WorkerGroupSpec) map[string]string {
	labels := map[string]string{demand.GroupLabel: g.GroupName}
	if len(g.Labels) > 0 {
		maps.Copy(labels, g.Labels)
		return labels
	}
	text := unquote(g.RayStartParams["labels"])
	if strings.HasPrefix(text, "{") {
		_ = json.Unmarshal([]byte(text), &labels) // If the text is invalid, ray start fails too.
		return labels
	}
	for pair := range strings.SplitSeq(text, ",") {
		if key, value, ok := strings.Cut(pair, "="); ok {
			labels[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	return labels
}

// unquote removes the quotes with which a start parameter is protected from the shell.
func unquote(text string) string { return strings.ReplaceAll(strings.Trim(text, `'"`), `\"`, `"`) }

// maxAmount is more than any node has, but small enough not to overflow when it is converted to thousandths.
const maxAmount = 1 << 40

// applyGroupResources overwrites start parameters with the values in a group's resources field, and returns the custom resources in that field.
func applyGroupResources(params map[string]string, own map[string]string) (custom map[string]float64) {
	for name, text := range own {
		q, err := resource.ParseQuantity(boundQuantity(text))
		if err != nil {
			continue // KubeRay ignores an invalid quantity too.
		}
		switch lower := strings.ToLower(name); {
		case lower == "cpu":
			params["num-cpus"] = strconv.FormatInt(q.Value(), 10)
		case lower == "memory":
			params["memory"] = strconv.FormatInt(q.Value(), 10)
		case strings.HasSuffix(lower, "gpu"):
			params["num-gpus"] = strconv.FormatInt(q.Value(), 10)
		default:
			if custom == nil {
				custom = map[string]float64{}
			}
			custom[name] = q.AsApproximateFloat64()
		}
	}
	return custom
}

// parseCustom parses the start parameter "resources", which is JSON in shell quotes, such as '"{\"x\": 1}"'.
func parseCustom(text string) map[string]float64 {
	var custom map[string]float64
	if json.Unmarshal([]byte(unquote(text)), &custom) != nil {
		return nil // If the text is invalid, ray start fails too.
	}
	maps.DeleteFunc(custom, func(_ string, amount float64) bool { return !(amount > 0) })
	return custom
}

// inferStartParams fills in the start parameters that are not set yet from the resources of the container.
func inferStartParams(params map[string]string, r corev1.ResourceRequirements) {
	set := func(key string, q resource.Quantity) {
		if _, there := params[key]; !there && !q.IsZero() {
			params[key] = strconv.FormatInt(q.Value(), 10)
		}
	}
	set("num-cpus", r.Limits[corev1.ResourceCPU])
	set("num-cpus", r.Requests[corev1.ResourceCPU])
	set("memory", r.Limits[corev1.ResourceMemory])
	for _, name := range slices.Sorted(maps.Keys(r.Limits)) {
		if strings.HasSuffix(string(name), "gpu") || strings.HasPrefix(string(name), "nvidia.com/mig-") {
			set("num-gpus", r.Limits[name])
		}
	}
}

func parsed(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0
	}
	return min(n, maxAmount)
}
