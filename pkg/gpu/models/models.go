// Package models matches Ray's names of GPU models with nodes and with the quotas of queues.
// A model or a node that it does not know rules nothing out.
package models

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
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
	if has := OfNode(labels); has != "" && !snapshot.IsModel(has, model) {
		return "its GPU model is " + has + ", and the workload asks for " + model
	}
	return ""
}

// OfNode returns the most exact name for the GPUs of a node with some labels, or "" if they are unknown.
func OfNode(labels map[string]string) string {
	if names := ofNode(labels); len(names) > 0 {
		return names[len(names)-1]
	}
	return ""
}

// prices has the lowest price for an hour of one GPU of each model.
var prices = func() map[string]snapshot.Dollars {
	lowest := map[string]snapshot.Dollars{}
	for _, t := range catalog.All() {
		price := snapshot.Dollars(t.PricePerHour * 1e6 / float64(t.GPUs))
		for _, model := range ofInstanceType[t.Name] {
			if price > 0 && (lowest[model] == 0 || price < lowest[model]) {
				lowest[model] = price
			}
		}
	}
	return lowest
}()

// Price returns the lowest list price for an hour of one GPU of a model, or 0 if it is unknown.
func Price(model string) snapshot.Dollars { return prices[model] }

// ofNode goes by the instance type, or else by the product that GPU Feature Discovery reports, such as NVIDIA-A100-SXM4-80GB.
func ofNode(labels map[string]string) []string {
	if names := ofInstanceType[labels[corev1.LabelInstanceTypeStable]]; names != nil {
		return names
	}
	product := labels["nvidia.com/gpu.product"]
	if product == "" {
		return nil
	}
	words := strings.Split(strings.ReplaceAll(product, "0GB", "0G"), "-")
	return slices.DeleteFunc(Known(), func(model string) bool {
		return slices.ContainsFunc(strings.Split(model, "-"), func(word string) bool { return !slices.Contains(words, word) })
	})
}

// InstanceTypesWithout returns the sorted instance types that have GPUs of another model.
func InstanceTypesWithout(model string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(ofInstanceType)), func(name string) bool { return slices.Contains(ofInstanceType[name], model) })
}
