package karpenter

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// kubelet has the settings of an EC2NodeClass that change what a node offers. Newer versions of Karpenter also allow expressions as values.
// These are not evaluated, so the first node has to show their effect.
type kubelet struct {
	MaxPods        any `json:"maxPods"`
	PodsPerCore    any `json:"podsPerCore"`
	KubeReserved   any `json:"kubeReserved"`
	SystemReserved any `json:"systemReserved"`
	EvictionHard   any `json:"evictionHard"`
}

// applyTo returns what a node offers with these settings. A capacity from capmgr's configuration stays as it is.
func (k *kubelet) applyTo(t cloud.NodeTemplate, instanceType string) cloud.NodeTemplate {
	listed, isListed := catalog.Lookup(instanceType)
	if !isListed {
		return t
	}
	usual := listed.Template()
	if pods, isSet := quantityOf(k.MaxPods); isSet {
		listed.Pods = pods.Value()
	}
	if perCore, _ := quantityOf(k.PodsPerCore); perCore.Value() > 0 {
		listed.Pods = min(listed.Pods, perCore.Value()*listed.VCPUs)
	}
	actual := listed.TemplateWith(k.reserves(listed))
	if t.MilliCPU == usual.MilliCPU {
		t.MilliCPU = actual.MilliCPU
	}
	if t.Memory == usual.Memory {
		t.Memory = actual.Memory
	}
	if t.Pods == usual.Pods {
		t.Pods = actual.Pods
	}
	return t
}

func (k *kubelet) reserves(t catalog.InstanceType) catalog.Reserves {
	r := t.DefaultReserves()
	if cpu, isSet := quantityOf(entry(k.KubeReserved, "cpu")); isSet {
		r.MilliCPU = cpu.MilliValue()
	}
	if memory, isSet := quantityOf(entry(k.KubeReserved, "memory")); isSet {
		r.Memory = memory.Value()
	}
	cpu, _ := quantityOf(entry(k.SystemReserved, "cpu"))
	memory, _ := quantityOf(entry(k.SystemReserved, "memory"))
	r.MilliCPU, r.Memory = r.MilliCPU+cpu.MilliValue(), r.Memory+memory.Value()

	text, isPercentage := strings.CutSuffix(fmt.Sprint(entry(k.EvictionHard, "memory.available")), "%")
	switch threshold, isSet := quantityOf(text); {
	case !isSet:
	case !isPercentage:
		r.EvictionThreshold = threshold.Value()
	case threshold.Value() >= 100: // This turns the threshold off.
		r.EvictionThreshold = 0
	default:
		r.EvictionThreshold = t.TemplateWith(catalog.Reserves{}).Memory * threshold.MilliValue() / 100_000
	}
	return r
}

func quantityOf(value any) (_ resource.Quantity, isSet bool) {
	q, err := resource.ParseQuantity(fmt.Sprint(value))
	return q, err == nil
}

// entry returns nil if the setting is not a map. Since Karpenter 1.15, the API server accepts any value here, and one mistyped class must
// not keep capmgr from reading the others.
func entry(setting any, key string) any {
	entries, _ := setting.(map[string]any)
	return entries[key]
}
