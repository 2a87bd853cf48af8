package manifest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/capmgr/capmgr/api/spelling"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// simulatedKinds are the kinds that simulations create.
var simulatedKinds = append([]schema.GroupKind{
	{Kind: "Pod"}, {Group: "batch", Kind: "Job"}, {Group: "apps", Kind: "Deployment"}, {Group: "apps", Kind: "StatefulSet"},
	{Group: "scheduling.k8s.io", Kind: "PodGroup"},
	{Group: "ray.io", Kind: "RayCluster"}, {Group: "ray.io", Kind: "RayJob"}, {Group: "ray.io", Kind: "RayService"},
}, kinds.BuiltIn().Gangs()...)

// CanSimulate reports whether an object is of a kind that simulations create.
func CanSimulate(u *unstructured.Unstructured) bool {
	return slices.Contains(simulatedKinds, u.GroupVersionKind().GroupKind())
}

// checkKind returns an error for a kind that is a misspelling of a known one. The object would otherwise be left out
// like any unrelated one.
func checkKind(u *unstructured.Unstructured) error {
	others := []schema.GroupKind{
		{Group: "batch", Kind: "CronJob"}, {Group: "ray.io", Kind: "RayCronJob"}, {Group: "scheduling.run.ai", Kind: "Queue"}, kinds.TrainJob,
	}
	var known []string
	for _, kind := range slices.Concat(simulatedKinds, others) {
		if kind.Group == u.GroupVersionKind().Group {
			known = append(known, kind.Kind)
		}
	}
	if near := spelling.Nearest(u.GetKind(), known); near != "" && near != u.GetKind() {
		return fmt.Errorf("kind: %s has no kind %s; did you mean %s?", u.GetAPIVersion(), u.GetKind(), near)
	}
	return nil
}

// HasNoGoType reports whether an object has to stay unstructured. That applies to the built-in kinds of other operators, and to any
// custom resource with containers, because workloadKinds in the configuration may describe it as a gang.
func HasNoGoType(u *unstructured.Unstructured) bool {
	kind := u.GroupVersionKind().GroupKind()
	isCustom := strings.Contains(kind.Group, ".") && !strings.HasSuffix(kind.Group, ".k8s.io") &&
		kind.Group != "ray.io" && kind.Group != kinds.TrainJob.Group
	return kinds.BuiltIn().IsGang(kind) || isCustom && hasContainers(u.Object["spec"])
}

func hasContainers(value any) bool {
	switch value := value.(type) {
	case []any:
		return slices.ContainsFunc(value, hasContainers)
	case map[string]any:
		return value["containers"] != nil || slices.ContainsFunc(slices.Collect(maps.Values(value)), hasContainers)
	}
	return false
}

// DecodeWorkloads decodes workloads and Queues.
func DecodeWorkloads(in io.Reader, scheme *runtime.Scheme) ([]runtime.Object, error) {
	read, err := DecodeObjects(in)
	if err != nil {
		return nil, err
	}
	if len(read) == 0 {
		return nil, errors.New("there are no objects")
	}
	return Typed(read, scheme)
}

// Typed converts objects as the API server does when they are created: strictly, and without their status.
func Typed(read []*unstructured.Unstructured, scheme *runtime.Scheme) (objects []runtime.Object, err error) {
	for _, u := range read {
		if !HasNoGoType(u) && !CanSimulate(u) && u.GetKind() != "Queue" { // The quantities of other kinds are not bounded.
			return nil, fmt.Errorf("%s is neither a workload that can be simulated nor a Queue", NameOf(u))
		}
		object, unknownFields, err := Decode(u, scheme)
		if err = cmp.Or(err, errors.Join(unknownFields...)); err != nil {
			return nil, fmt.Errorf("%s: %w", NameOf(u), err)
		}
		objects = append(objects, object)
	}
	return objects, nil
}

// Decode converts one object, without its status. The result is usable even if the object has unknown fields.
func Decode(u *unstructured.Unstructured, scheme *runtime.Scheme) (object runtime.Object, unknownFields []error, err error) {
	delete(u.Object, "status")
	if HasNoGoType(u) {
		return u, nil, nil
	}
	if !scheme.Recognizes(u.GroupVersionKind()) {
		return nil, nil, fmt.Errorf("apiVersion: %s is not supported", u.GetAPIVersion())
	}
	bounded := &unstructured.Unstructured{Object: ray.WithBoundQuantities(u.Object)}
	text, err := json.Marshal(bounded.Object)
	if err != nil {
		return nil, nil, err
	}
	object, _, err = serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer().Decode(text, nil, nil)
	if strict, is := runtime.AsStrictDecodingError(err); is {
		for _, unknown := range strict.Errors() {
			unknownFields = append(unknownFields, inTermsOfFile(unknown, bounded))
		}
	} else if err != nil {
		return nil, nil, inTermsOfFile(err, bounded)
	}
	return object, unknownFields, nil
}

// inTermsOfFile rewords an error of the decoder so that it points to what the user has written.
func inTermsOfFile(err error, u *unstructured.Unstructured) error {
	// YAML reads {limit: 1,000} as the value 1 and a second key without a value.
	isAfterComma := func(path []string, value any) bool {
		return value == nil && strings.Trim(path[len(path)-1], "0123456789.") == ""
	}
	if path := findField(u.Object, nil, isAfterComma); len(path) > 1 {
		return fmt.Errorf("%s: a number seems to have a comma, which ends a value between braces; write it like 5000 or 12.5 (%w)",
			strings.Join(path[:len(path)-1], "."), withoutGoTypes(err, u))
	}
	return withoutGoTypes(err, u)
}

// findField returns the path of the first field for which matches is true, or nil. Like the decoder, it omits the indexes of lists.
func findField(value any, path []string, matches func(path []string, value any) bool) []string {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			if found := findField(item, path, matches); found != nil {
				return found
			}
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			child := append(slices.Clip(path), name)
			if matches(child, value[name]) {
				return child
			}
			if found := findField(value[name], child, matches); found != nil {
				return found
			}
		}
	}
	return nil
}

// withKey adds the key to the path of a map of strings, such as annotations. The decoder names only the map if a value in it is not
// a string. Any other path is returned unchanged.
func withKey(field string, u *unstructured.Unstructured) string {
	path := findField(u.Object, nil, func(path []string, value any) bool {
		_, isString := value.(string)
		return !isString && value != nil && strings.Join(path[:len(path)-1], ".") == field
	})
	if path == nil {
		return field
	}
	return fmt.Sprintf("%s[%.100q]", field, path[len(path)-1])
}

// withoutGoTypes rewords an error about a value of the wrong type, which the decoder describes in terms of Go.
func withoutGoTypes(err error, u *unstructured.Unstructured) error {
	var wrong *json.UnmarshalTypeError
	if !errors.As(err, &wrong) {
		return withInvalidDuration(withInvalidQuantity(err, u), u)
	}
	field := wrong.Field
	var want string
	switch wrong.Type.Kind() {
	case reflect.Int, reflect.Int32, reflect.Int64:
		want = "a whole number without quotes"
	case reflect.Float64:
		want = "a number without quotes or a unit"
	case reflect.Bool:
		want = "true or false without quotes"
	case reflect.String:
		field, want = withKey(field, u), "a string in quotes"
	case reflect.Slice:
		want = "a list"
	case reflect.Map, reflect.Struct:
		want = "an object"
	default:
		return err
	}
	return fmt.Errorf("%s: must be %s; got %s", field, want, wrong.Value)
}

// withInvalidQuantity names the field of a quantity that cannot be parsed, which the decoder does not. It returns other errors unchanged.
func withInvalidQuantity(err error, u *unstructured.Unstructured) error {
	if !errors.Is(err, resource.ErrFormatWrong) && !errors.Is(err, resource.ErrSuffix) && !errors.Is(err, resource.ErrNumeric) {
		return err
	}
	var text string
	path := findField(u.Object, nil, func(path []string, value any) (isInvalid bool) {
		if text, _ = value.(string); text != "" && ray.IsQuantityField(path) {
			_, err := resource.ParseQuantity(strings.TrimSpace(text))
			isInvalid = err != nil
		}
		return isInvalid
	})
	if path == nil {
		return err
	}
	return fmt.Errorf("%s: must be a quantity such as 4, 500m or 8Gi; got %.40q", strings.Join(path, "."), text)
}

// withInvalidDuration is like withInvalidQuantity for a duration. The error of package time has no type, but it quotes the text.
func withInvalidDuration(err error, u *unstructured.Unstructured) error {
	var text string
	path := findField(u.Object, nil, func(path []string, value any) bool {
		text, _ = value.(string)
		_, invalid := time.ParseDuration(text)
		return path[0] == "spec" && invalid != nil && invalid.Error() == err.Error()
	})
	if path == nil {
		return err
	}
	return fmt.Errorf("%s: must be a duration such as 90s, 30m or 4h; got %.40q", strings.Join(path, "."), text)
}

// SetNamespace sets the namespace of the objects that have none.
func SetNamespace(objects []runtime.Object, namespace string) {
	for _, object := range objects {
		if accessor, err := meta.Accessor(object); err == nil && accessor.GetNamespace() == "" {
			accessor.SetNamespace(namespace)
		}
	}
}
