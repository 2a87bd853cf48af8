package state

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// configMapCache knows which ConfigMaps exist.
type configMapCache struct {
	*tracker
	pods *podCache

	existing map[types.NamespacedName]bool // This is nil if ConfigMaps are not watched.
}

// ConfigMaps returns the event handler for the metadata of ConfigMaps. Once it has been called, a pod waits until the ConfigMaps that it
// requires exist. For that to work, the pod informer must use TrimKeepingConfigMaps as its transform.
func (c *configMapCache) ConfigMaps() cache.ResourceEventHandler {
	c.changeAll(func() { c.existing = map[types.NamespacedName]bool{} })
	set := func(m *metav1.PartialObjectMetadata, exists bool) {
		key := types.NamespacedName{Namespace: m.Namespace, Name: m.Name}
		c.changeIf(func() (changed bool) {
			if c.existing[key] == exists {
				return false
			}
			c.existing[key] = true
			if !exists {
				delete(c.existing, key)
			}
			for _, p := range c.pods.byNamespace[m.Namespace] {
				if p.ours && p.object.Spec.NodeName == "" && slices.Contains(requiredConfigMaps(p.object), m.Name) {
					c.markPod(p)
					changed = true
				}
			}
			return changed
		})
	}
	return handler(
		func(m *metav1.PartialObjectMetadata) { set(m, true) },
		func(m *metav1.PartialObjectMetadata) { set(m, false) })
}

// TrimKeepingConfigMaps is like Trim, but a pending pod keeps the names of the ConfigMaps that it requires. They are stored as envFrom
// sources of its first container, where requiredConfigMaps finds them again.
func TrimKeepingConfigMaps(o any) (any, error) {
	p, ok := o.(*corev1.Pod)
	if !ok || p.Spec.NodeName != "" || len(p.Spec.Containers) == 0 {
		return Trim(o)
	}
	var sources []corev1.EnvFromSource
	for _, name := range requiredConfigMaps(p) {
		source := &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}
		sources = append(sources, corev1.EnvFromSource{ConfigMapRef: source})
	}
	_, err := Trim(p)
	p.Spec.Containers[0].EnvFrom = sources
	return p, err
}

// requiredConfigMaps returns the sorted names of the ConfigMaps that must exist before the kubelet starts a pod.
func requiredConfigMaps(p *corev1.Pod) (names []string) {
	add := func(name string, optional *bool) {
		if !ptr.Deref(optional, false) {
			names = append(names, name)
		}
	}
	for _, v := range p.Spec.Volumes {
		if m := v.ConfigMap; m != nil {
			add(m.Name, m.Optional)
		}
		for _, source := range ptr.Deref(v.Projected, corev1.ProjectedVolumeSource{}).Sources {
			if m := source.ConfigMap; m != nil && m.Name != rootCAConfigMap {
				add(m.Name, m.Optional)
			}
		}
	}
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for _, source := range c.EnvFrom {
			if m := source.ConfigMapRef; m != nil {
				add(m.Name, m.Optional)
			}
		}
		for _, variable := range c.Env {
			if m := ptr.Deref(variable.ValueFrom, corev1.EnvVarSource{}).ConfigMapKeyRef; m != nil {
				add(m.Name, m.Optional)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// rootCAConfigMap is part of the volume for the token of a ServiceAccount. Kubernetes creates it in every namespace.
const rootCAConfigMap = "kube-root-ca.crt"

// check keeps a pending pod off all nodes while a ConfigMap that it requires is missing, so that nothing is evicted or bought for a pod
// that cannot start.
func (c *configMapCache) check(p *snapshot.Pod) {
	for _, name := range requiredConfigMaps(p.Object) {
		if !c.existing[types.NamespacedName{Namespace: p.Namespace, Name: name}] {
			p.DeviceError = cmp.Or(p.DeviceError, "ConfigMap "+name+" does not exist")
			// A decision reuses its results for pods of the same class, so this pod needs a class of its own. The dash makes the class sort
			// first, which is why podSetHash takes it for the pod's whole subgroup.
			p.Class = "-" + p.UID
			return
		}
	}
}
