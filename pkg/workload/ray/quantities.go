package ray

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// hugeExponent matches quantities such as 1E2000000000 and 1e-999. The schema of KubeRay's kinds allows them, and
// Kubernetes' library calculates with them for hours.
var hugeExponent = regexp.MustCompile(`^[+-]?[0-9.]+[eE]([+-]?)[0-9.]{3,}$`)

// boundQuantity returns a quantity to calculate with: instead of an absurd one, more than any node has, or nothing.
func boundQuantity(text string) string {
	switch match := hugeExponent.FindStringSubmatch(strings.TrimSpace(text)); {
	case match == nil:
		return text
	case match[1] == "-":
		return "0"
	}
	return "1P"
}

// WithBoundQuantities returns a copy of an object in which one can calculate with the quantities of all resource lists.
func WithBoundQuantities(object map[string]any) map[string]any {
	object = runtime.DeepCopyJSON(object)
	boundQuantities(object)
	return object
}

// The fields of workloads that have a quantity, or a list of them.
var (
	quantityFields     = []string{"sizeLimit", "divisor", "size"}
	resourceListFields = []string{"requests", "limits", "overhead", "capacity", "allocatedResources"}
)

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

// decode converts an object of KubeRay, in which users can write any quantity.
func decode(u *unstructured.Unstructured, into any) error {
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(WithBoundQuantities(u.Object), into); err != nil {
		return fmt.Errorf("decode %s %s/%s: %w", u.GetKind(), u.GetNamespace(), u.GetName(), err)
	}
	return nil
}
