package doctor

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// checkSharing reports device plugin settings that would leave pods that share a GPU without one. The findings are only
// informational, because a cluster without such pods is not affected.
func (d *Doctor) checkSharing(plugins daemonSets) (findings []Finding) {
	for k := range plugins {
		plugin := plugins[k : k+1]
		strategy := cmp.Or(plugin.variable("DEVICE_LIST_STRATEGY"), "envvar")
		f := Finding{Severity: Info, Object: "daemonset/" + plugin[0].Name}
		switch {
		case strings.Contains(strategy, "volume-mounts"):
			f.Message = "has the device list strategy volume-mounts: pods that request a part of a GPU will not start"
			f.Remedy = "To share GPUs, set DEVICE_LIST_STRATEGY of " + plugin.String() + " to envvar or cdi-cri"
		case strings.Contains(strategy, "envvar"):
			continue
		case plugin.variable("DEVICE_ID_STRATEGY") == "index":
			f.Message = "names CDI devices by their index: pods that request a part of a GPU will not start"
			f.Remedy = "To share GPUs, set DEVICE_ID_STRATEGY of " + plugin.String() + " to uuid"
		case d.Config.GPUSharing.RuntimeClassName == "":
			f.Message = "uses CDI, with which NVIDIA's container runtime is usually not the default: " +
				"pods that request a part of a GPU will run without one"
			f.Remedy = "To share GPUs, set gpuSharing: {runtimeClassName: nvidia} in the configuration. " +
				"The GPU Operator creates that RuntimeClass unless cdi.nriPluginEnabled is set"
		default:
			continue
		}
		findings = append(findings, f)
	}
	return findings
}

// checkSharingOnBottlerocket reports that GPUs cannot be shared with Bottlerocket's default settings. A node's settings cannot
// be read through the API server, so the finding remains even after they have been changed.
func checkSharingOnBottlerocket(nodes []corev1.Node, groups []observedGroup) []Finding {
	var object string
	if k := slices.IndexFunc(groups, func(g observedGroup) bool { return g.bottlerocket && g.Template.GPUs > 0 }); k >= 0 {
		object = groups[k].object()
	}
	for k := range nodes {
		if n := &nodes[k]; strings.HasPrefix(n.Status.NodeInfo.OSImage, "Bottlerocket") && offersGPUs(n) {
			object = cmp.Or(object, "node/"+n.Name)
		}
	}
	if object == "" {
		return nil
	}
	return []Finding{{
		Severity: Info,
		Object:   object,
		Message: "uses Bottlerocket, which by default ignores NVIDIA_VISIBLE_DEVICES in unprivileged containers: " +
			"pods that request a part of a GPU will not get one. Whole GPUs are not affected",
		Remedy: "To share GPUs, use Amazon Linux, or set visible-devices-envvar-when-unprivileged and the other settings in " +
			"docs/use/gpus.md#bottlerocket",
	}}
}

// variable returns the value of an environment variable of the first DaemonSet.
func (s daemonSets) variable(name string) string {
	for _, c := range s[0].Spec.Template.Spec.Containers {
		if k := slices.IndexFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name == name }); k >= 0 {
			return c.Env[k].Value
		}
	}
	return ""
}

// offersGPUs reports whether the device plugin advertises GPUs on a node, whether as whole GPUs, time slices or MIG devices.
func offersGPUs(n *corev1.Node) bool {
	for name, amount := range n.Status.Allocatable {
		isGPU := strings.HasPrefix(string(name), v1alpha1.GPUResource) ||
			strings.HasPrefix(string(name), "nvidia.com/mig-")
		if isGPU && !amount.IsZero() {
			return true
		}
	}
	return false
}
