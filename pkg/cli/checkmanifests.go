package cli

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/util/kube"
	"github.com/capmgr/capmgr/pkg/workload/lint"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// manifestsIn returns the Kubernetes objects in a file. It returns nil if the file may be meant as a configuration, whose parser then
// reports the errors.
func manifestsIn(data []byte) ([]*unstructured.Unstructured, error) {
	objects, err := manifest.DecodeObjects(bytes.NewReader(data))
	if err != nil {
		first := &unstructured.Unstructured{}
		_ = yaml.Unmarshal(data, &first.Object) // This reads only the first document. If that fails, the object has no kind.
		if first.GetAPIVersion() == "" || first.GetKind() == "" || isConfiguration(first) {
			return nil, nil
		}
		return nil, err
	}
	if slices.ContainsFunc(objects, isConfiguration) {
		return nil, nil
	}
	return objects, nil
}

var documentSeparator = regexp.MustCompile(`(?m)^---.*`)

// splitConfiguration divides a file that has one configuration among other objects. For any other file, it returns nil. The text begins with
// empty lines, so that errors name the right line of the file.
func splitConfiguration(data []byte) (text []byte, others []*unstructured.Unstructured) {
	all, err := manifest.DecodeObjects(bytes.NewReader(data))
	others = slices.DeleteFunc(slices.Clone(all), isConfiguration)
	if err != nil || len(others) == 0 || len(all) != len(others)+1 {
		return nil, nil
	}
	lines := 0
	for _, document := range documentSeparator.Split(string(data), -1) {
		if objects, _ := manifest.DecodeObjects(strings.NewReader(document)); len(objects) == 1 && isConfiguration(objects[0]) {
			return []byte(strings.Repeat("\n", lines) + document), others
		}
		lines += strings.Count(document, "\n")
	}
	return nil, nil
}

// isConfiguration is also true for a configuration with a mistake in its apiVersion or kind, which must not pass as some other object.
func isConfiguration(u *unstructured.Unstructured) bool {
	isOurs := strings.Contains(u.GetAPIVersion(), "capmgr") || strings.HasPrefix(u.GetKind(), "CapacityManager")
	return isOurs && (strings.HasSuffix(u.GetKind(), "Configuration") || u.Object["metadata"] == nil)
}

func isQueue(u *unstructured.Unstructured) bool { return groupKindOf(u) == "Queue.scheduling.run.ai" }

func canCheck(u *unstructured.Unstructured) bool {
	u = u.DeepCopy()
	convertToWorkload(u)
	return isQueue(u) || manifest.CanSimulate(u) || manifest.HasNoGoType(u)
}

// checkManifests checks the workloads and Queues among some objects, and says which ones those were.
func checkManifests(cmd *cobra.Command, path string, objects []*unstructured.Unstructured) error {
	var kinds, others []string
	var errs []error
	names, scheme := map[string][]string{}, kube.NewScheme()
	for _, o := range objects {
		name, kind := manifest.NameOf(o), o.GetKind()
		if !canCheck(o) {
			others = append(others, name)
			continue
		}
		if names[kind] = append(names[kind], cmp.Or(o.GetName(), o.GetGenerateName())); len(names[kind]) == 1 {
			kinds = append(kinds, kind)
		}
		warnings, err := checkObject(o, scheme)
		for _, warning := range warnings {
			Warn(cmd, name+": "+warning)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %s: %w", path, name, err))
		}
	}
	for _, kind := range kinds {
		fmt.Fprintf(cmd.OutOrStdout(), "%s: checked %s\n", path, printable(plan.Count(len(names[kind]), kind)+": "+strings.Join(names[kind], ", ")))
	}
	if len(others) > 0 {
		fmt.Fprintf(cmd.OutOrStdout(), "%s: did not check %s\n", path, printable(strings.Join(others, ", ")))
	}
	return errors.Join(errs...)
}

func checkObject(u *unstructured.Unstructured, scheme *runtime.Scheme) (warnings []string, err error) {
	convertToWorkload(u)
	o, unknownFields, err := manifest.Decode(u, scheme)
	if err != nil {
		return nil, err
	}
	for _, unknown := range unknownFields { // These are only warnings, because the cluster may have a newer KubeRay.
		warnings = append(warnings, fmt.Sprintf("%v: capmgr ignores it, so check its spelling", unknown))
	}
	q, isQueue := o.(*queuev2.Queue)
	if !isQueue {
		return slices.Concat(warnings, lint.Workload(o, nil), ray.Risks(o), ray.Mistakes(o)), nil
	}
	if len(q.Name) > validation.LabelValueMaxLength {
		warnings = append(warnings, "its name is too long for the label of a workload: use at most 63 characters")
	}
	return slices.Concat(warnings, lint.InvalidAnnotations(q), lint.QueueKeys(q)),
		cmp.Or(checkQueueName("metadata.name", q.Name), checkQueueName("spec.parentQueue", q.Spec.ParentQueue))
}

func checkQueueName(field, name string) error {
	if name == "" || len(validation.IsDNS1123Subdomain(name)) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %.70q is not a valid name of a Queue: use lower case letters and digits, with - or . between them", field, name)
}
