package karpenter

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
)

// requirements restrict the labels of a node. They lack Karpenter's field minValues, which a NodeClaim for a single instance
// type could not satisfy.
type requirements []corev1.NodeSelectorRequirement

// allow reports whether a node may have some labels. It ignores the requirements on all other labels. Karpenter checks these
// when it launches the node.
func (all requirements) allow(labels map[string]string) bool {
	return !slices.ContainsFunc(all, func(r corev1.NodeSelectorRequirement) bool {
		value, known := labels[r.Key]
		return known && !allows(r, value)
	})
}

func allows(r corev1.NodeSelectorRequirement, value string) bool {
	switch r.Operator {
	case corev1.NodeSelectorOpIn:
		return slices.Contains(r.Values, value)
	case corev1.NodeSelectorOpNotIn:
		return !slices.Contains(r.Values, value)
	case corev1.NodeSelectorOpExists:
		return true
	}
	if len(r.Values) != 1 {
		return false
	}
	number, err := strconv.Atoi(value)
	bound, boundErr := strconv.Atoi(r.Values[0])
	if err != nil || boundErr != nil {
		return false
	}
	switch r.Operator {
	case corev1.NodeSelectorOpGt:
		return number > bound
	case corev1.NodeSelectorOpLt:
		return number < bound
	case "Gte":
		return number >= bound
	case "Lte":
		return number <= bound
	}
	return false
}

// needsLabel reports whether a requirement rules out the nodes that lack its label.
func needsLabel(r corev1.NodeSelectorRequirement) bool {
	return r.Operator != corev1.NodeSelectorOpNotIn && r.Operator != corev1.NodeSelectorOpDoesNotExist
}

// restrict reports whether there is any requirement on a label.
func (all requirements) restrict(key string) bool {
	return slices.ContainsFunc(all, func(r corev1.NodeSelectorRequirement) bool { return r.Key == key })
}

// values returns the values that the requirements both list and allow for a label.
func (all requirements) values(key string) (values []string) {
	for _, r := range all {
		if r.Key == key && r.Operator == corev1.NodeSelectorOpIn {
			return slices.DeleteFunc(slices.Clone(r.Values), func(v string) bool { return !all.allow(map[string]string{key: v}) })
		}
	}
	return nil
}

// first returns the first of the values for a label, or "" if there is none.
func (all requirements) first(key string) string {
	if values := all.values(key); len(values) > 0 {
		return values[0]
	}
	return ""
}

// anyValue returns a value that the requirements allow for a label, or "" if they contradict each other.
func (all requirements) anyValue(key string) string {
	candidates := []string{all.first(key), "true"}
	for _, r := range all {
		if r.Key == key && len(r.Values) == 1 {
			if bound, err := strconv.Atoi(r.Values[0]); err == nil {
				candidates = append(candidates, strconv.Itoa(bound), strconv.Itoa(bound+1), strconv.Itoa(bound-1))
			}
		}
	}
	for _, value := range candidates {
		if value != "" && all.allow(map[string]string{key: value}) {
			return value
		}
	}
	return ""
}

// with returns the requirements with one label restricted to some values.
func (all requirements) with(key string, values ...string) requirements {
	others := slices.DeleteFunc(slices.Clone(all), func(r corev1.NodeSelectorRequirement) bool { return r.Key == key })
	return append(others, corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values})
}
