package external

import (
	"encoding/json"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// maxPodSets is the maximum number of pod sets in a ProvisioningRequest.
const maxPodSets = 32

// podSet is a number of pods with the same template.
type podSet struct {
	template corev1.PodTemplateSpec
	count    int32
}

// podSets groups pods by what matters for scheduling, in the order of the first pod of each group.
func podSets(r cloud.LaunchRequest, pods []*corev1.Pod) ([]podSet, error) {
	var sets []podSet
	index := map[string]int{}
	for _, pod := range pods {
		template := templateOf(r, pod)
		text, err := json.Marshal(template)
		if err != nil {
			return nil, fmt.Errorf("encode the template of pod %s/%s: %w: %w",
				pod.Namespace, pod.Name, cloud.ErrRejected, err)
		}
		k, known := index[string(text)]
		if !known {
			k = len(sets)
			index[string(text)] = k
			sets = append(sets, podSet{template: template})
		}
		sets[k].count++
	}
	switch {
	case len(sets) == 0:
		return nil, fmt.Errorf("the request has no pods: %w", cloud.ErrRejected)
	case len(sets) > maxPodSets:
		return nil, fmt.Errorf("the pods need %d pod sets, and a ProvisioningRequest has at most %d: %w",
			len(sets), maxPodSets, cloud.ErrRejected)
	}
	return sets, nil
}

// templateOf returns the fields of a pod that matter for scheduling, with a node selector for the group. It omits all other
// fields, because they often differ between otherwise equal pods, and may contain secrets.
func templateOf(r cloud.LaunchRequest, pod *corev1.Pod) corev1.PodTemplateSpec {
	from := &pod.Spec
	spec := corev1.PodSpec{
		NodeSelector:              map[string]string{},
		Affinity:                  from.Affinity,
		Tolerations:               from.Tolerations,
		TopologySpreadConstraints: from.TopologySpreadConstraints,
		Overhead:                  from.Overhead,
		RuntimeClassName:          from.RuntimeClassName,
		Resources:                 from.Resources,
		RestartPolicy:             from.RestartPolicy,
	}
	maps.Copy(spec.NodeSelector, from.NodeSelector)
	if r.Zone != "" {
		spec.NodeSelector[corev1.LabelTopologyZone] = r.Zone
	}
	maps.Copy(spec.NodeSelector, r.Group.External.Selector)
	for _, c := range from.InitContainers {
		spec.InitContainers = append(spec.InitContainers, containerOf(c))
	}
	for _, c := range from.Containers {
		spec.Containers = append(spec.Containers, containerOf(c))
	}
	for _, v := range from.Volumes {
		if v.PersistentVolumeClaim != nil || v.Ephemeral != nil {
			spec.Volumes = append(spec.Volumes, v)
		}
	}
	template := corev1.PodTemplateSpec{Spec: spec}
	if dependsOnLabels(from) {
		template.ObjectMeta = metav1.ObjectMeta{Labels: pod.Labels}
	}
	return template
}

func containerOf(c corev1.Container) corev1.Container {
	out := corev1.Container{Name: c.Name, Image: c.Image, Resources: c.Resources, RestartPolicy: c.RestartPolicy}
	for _, p := range c.Ports {
		if p.HostPort > 0 {
			out.Ports = append(out.Ports, corev1.ContainerPort{
				ContainerPort: p.ContainerPort,
				HostPort:      p.HostPort,
				HostIP:        p.HostIP,
				Protocol:      p.Protocol,
			})
		}
	}
	return out
}

// dependsOnLabels reports whether the labels of a pod matter for scheduling.
func dependsOnLabels(spec *corev1.PodSpec) bool {
	return len(spec.TopologySpreadConstraints) > 0 ||
		spec.Affinity != nil && (spec.Affinity.PodAffinity != nil || spec.Affinity.PodAntiAffinity != nil)
}
