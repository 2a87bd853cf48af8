package lint

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/api/spelling"
)

// OtherSchedulers returns the scheduler names in the templates of a workload that are not among capmgr's own names. It leaves out
// the default scheduler, because the webhook may replace that name.
func OtherSchedulers(o runtime.Object, own []string) []string {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil
	}
	names := slices.DeleteFunc(schedulersIn(fields), func(name string) bool {
		return name == "" || name == corev1.DefaultSchedulerName || slices.Contains(own, name)
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// MisspelledSchedulers returns a warning for each scheduler name in a workload that is almost one of capmgr's own names.
func MisspelledSchedulers(o runtime.Object, own []string) (warnings []string) {
	for _, name := range OtherSchedulers(o, own) {
		if suggestion := spelling.Suggestion(name, own); suggestion != "" {
			warnings = append(warnings, fmt.Sprintf("capmgr ignores pods with the schedulerName %q%s", name, suggestion))
		}
	}
	return warnings
}

func schedulersIn(value any) (names []string) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			names = append(names, schedulersIn(item)...)
		}
	case map[string]any:
		if name, is := value["schedulerName"].(string); is {
			names = append(names, name)
		}
		for _, child := range value {
			names = append(names, schedulersIn(child)...)
		}
	}
	return names
}
