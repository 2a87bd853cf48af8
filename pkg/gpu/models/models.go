// Package models matches Ray's names of GPU models with nodes. A model or a node that it does not know rules nothing out.
package models

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// Label is the label by which a Ray node names its GPU model. KubeRay copies the labels of a group to its pods.
const Label = "ray.io/accelerator-type"

// ofInstanceType has Ray's names for the GPUs of each instance type, the usual one first.
var ofInstanceType = func() map[string][]string {
	names := map[string][]string{}
	for _, t := range catalog.All() {
		model := strings.NewReplacer(" Server ", "-", " ", "-").Replace(t.GPUModel)
		names[t.Name] = []string{model}
		if model == "A100" {
			names[t.Name] = append(names[t.Name], fmt.Sprintf("A100-%dG", t.GPUMemory>>30))
		}
	}
	return names
}()

var known = slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(ofInstanceType))...))))

// Known returns the sorted names of all known models.
func Known() []string { return slices.Clone(known) }

// IsKnown reports whether some instance type has a model. Like Ray, it tells upper from lower case.
func IsKnown(model string) bool { return slices.Contains(known, model) }

// Mismatch says why a node with some labels does not have a model. It returns "" if it has, or may have.
func Mismatch(model string, labels map[string]string) string {
	if model == "" || !IsKnown(model) {
		return ""
	}
	if has := ofNode(labels); len(has) > 0 && !slices.Contains(has, model) {
		return "its GPU model is " + has[len(has)-1] + ", and the workload asks for " + model
	}
	return ""
}

// ofNode goes by the instance type, or else by the product that GPU Feature Discovery reports, such as NVIDIA-A100-SXM4-80GB.
func ofNode(labels map[string]string) []string {
	if names := ofInstanceType[labels[corev1.LabelInstanceTypeStable]]; names != nil {
		return names
	}
	words := strings.Split(strings.ReplaceAll(labels["nvidia.com/gpu.product"], "0GB", "0G"), "-")
	return slices.DeleteFunc(Known(), func(model string) bool {
		return slices.ContainsFunc(strings.Split(model, "-"), func(word string) bool { return !slices.Contains(words, word) })
	})
}

// InstanceTypesWithout returns the sorted instance types that have GPUs of another model.
func InstanceTypesWithout(model string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(ofInstanceType)), func(name string) bool { return slices.Contains(ofInstanceType[name], model) })
}
