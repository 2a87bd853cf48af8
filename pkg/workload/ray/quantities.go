package ray

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// hugeExponent matches quantities such as 1E2000000000 and 1e-999. KubeRay's schemas allow them, but arithmetic on them takes hours in
// Kubernetes' library.
var hugeExponent = regexp.MustCompile(`^[+-]?[0-9.]+[eE]([+-]?)[0-9.]{3,}$`)

// boundQuantity makes a quantity safe to calculate with. An absurdly large quantity becomes one that is still more than any node has,
// and an absurdly small one becomes zero.
func boundQuantity(text string) string {
	switch match := hugeExponent.FindStringSubmatch(strings.TrimSpace(text)); {
	case match == nil:
		return text
	case match[1] == "-":
		return "0"
	}
	return "1P"
}

// WithBoundQuantities returns a copy of an object in which all resource quantities are safe to calculate with.
func WithBoundQuantities(object map[string]any) map[string]any {
	object = runtime.DeepCopyJSON(object)
	boundQuantities(object)
	return object
}

// These are the fields of workloads that hold a quantity or a list of quantities.
var (
	quantityFields     = []string{"sizeLimit", "divisor", "size"}
	resourceListFields = []string{"requests", "limits", "overhead", "capacity", "allocatedResources"}
)

// IsQuantityField reports whether the field of a workload at a path holds a quantity.
func IsQuantityField(path []string) bool {
	last := len(path) - 1
	return slices.Contains(quantityFields, path[last]) || (last > 0 && slices.Contains(resourceListFields, path[last-1]))
}

func boundQuantities(value any) {
	switch value := value.(type) {
	case []any:
		for _, v := range value {
			boundQuantities(v)
		}
	case map[string]any:
		for key, v := range value {
			if text, is := v.(string); is && slices.Contains(quantityFields, key) {
				value[key] = boundQuantity(text)
			}
			list, is := v.(map[string]any)
			if !is || !slices.Contains(resourceListFields, key) {
				boundQuantities(v)
				continue
			}
			for name, quantity := range list {
				if text, is := quantity.(string); is {
					list[name] = boundQuantity(text)
				}
			}
		}
	}
}

// decode converts a KubeRay object. It bounds the quantities first, because users can write any value there.
func decode(u *unstructured.Unstructured, into any) error {
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(WithBoundQuantities(u.Object), into); err != nil {
		return fmt.Errorf("decode %s %s/%s: %w", u.GetKind(), u.GetNamespace(), u.GetName(), err)
	}
	return nil
}
