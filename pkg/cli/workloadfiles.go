package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// Workloads are what the command plan simulates of some files.
type Workloads struct {
	Manifests []byte   // YAML documents
	LeftOut   []string // the other objects. They are never sent to the manager: Secrets are among them
}

// CanSimulate reports whether an object is of a kind that simulations create.
func CanSimulate(u *unstructured.Unstructured) bool {
	return slices.Contains([]string{
		"Pod", "Job.batch", "Deployment.apps", "StatefulSet.apps", "PodGroup.scheduling.k8s.io",
		"RayCluster.ray.io", "RayJob.ray.io", "RayService.ray.io",
	}, groupKindOf(u)) || kinds.BuiltIn().IsGang(u.GroupVersionKind().GroupKind())
}

// HasNoGoType reports whether an object is a gang of a built-in kind of an operator, or may be one by workloadKinds
// of the configuration: a custom resource with containers.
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

// ReadWorkloads reads the files that the flags of the command plan name.
func ReadWorkloads(cmd *cobra.Command) (w Workloads, err error) {
	paths, _ := cmd.Flags().GetStringArray("filename") // NewPlanCommand defines both
	recursive, _ := cmd.Flags().GetBool("recursive")
	if len(paths) == 0 {
		return w, errors.New("pass the file of a workload with --filename")
	}
	objects, err := ReadObjects(cmd.InOrStdin(), paths, recursive)
	if err != nil {
		return w, err
	}
	for _, u := range objects {
		if u.GroupVersionKind().GroupKind() == kinds.TrainJob {
			set, err := kinds.JobSetOf(u, objects)
			if err != nil {
				return w, fmt.Errorf("%s: %w", NameOf(u), err)
			}
			u = set
		}
		convertToWorkload(u)
		selector, _, _ := unstructured.NestedMap(u.Object, "spec", "clusterSelector")
		switch {
		case !CanSimulate(u) && !HasNoGoType(u):
			w.LeftOut = append(w.LeftOut, NameOf(u))
		case len(selector) > 0:
			w.LeftOut = append(w.LeftOut, NameOf(u)+" (runs on the workers of an existing RayCluster)")
		default:
			text, err := u.MarshalJSON()
			if err != nil {
				return w, fmt.Errorf("encode %s: %w", NameOf(u), err)
			}
			w.Manifests = append(append(w.Manifests, text...), "\n---\n"...)
		}
	}
	if len(w.Manifests) == 0 {
		return w, fmt.Errorf("there is no workload to simulate in %s, only %s",
			strings.Join(paths, ", "), strings.Join(w.LeftOut, ", "))
	}
	return w, nil
}

// convertToWorkload turns what has a schedule into one of its runs, and the first API of KubeRay into the current one.
func convertToWorkload(u *unstructured.Unstructured) {
	if u.GetAPIVersion() == "ray.io/v1alpha1" {
		u.SetAPIVersion("ray.io/v1")
	}
	kind := map[string]string{"CronJob.batch": "Job", "RayCronJob.ray.io": "RayJob"}[groupKindOf(u)]
	if kind == "" {
		return
	}
	template, _, _ := unstructured.NestedMap(u.Object, "spec", "jobTemplate")
	job := &unstructured.Unstructured{Object: template}
	u.SetKind(kind)
	u.SetAnnotations(kinds.OwnAnnotations(u.GetAnnotations()))
	weaker, stronger := u, job // a CronJob only fills in what its template lacks
	if kind == "RayJob" {
		weaker, stronger = job, u
	}
	u.SetLabels(labels.Merge(weaker.GetLabels(), stronger.GetLabels()))
	u.SetAnnotations(labels.Merge(weaker.GetAnnotations(), stronger.GetAnnotations()))
	u.Object["spec"] = template["spec"]
	if template["spec"] == nil { // in KubeRay 1.6, the template is the spec
		u.Object["spec"] = template
	}
}

func groupKindOf(u *unstructured.Unstructured) string {
	return u.GroupVersionKind().GroupKind().String()
}
