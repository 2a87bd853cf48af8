package kinds

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Trim returns what capmgr reads of an object. That saves memory, and leaves out the pod templates, in which users
// write secrets. The result shares its values with the object.
func (t Table) Trim(u *unstructured.Unstructured) *unstructured.Unstructured {
	paths := [][]string{{"apiVersion"}, {"kind"}}
	for key := range strings.FieldsSeq(
		"name namespace uid resourceVersion creationTimestamp deletionTimestamp ownerReferences labels") {
		paths = append(paths, []string{"metadata", key})
	}
	for key := range OwnAnnotations(u.GetAnnotations()) {
		paths = append(paths, []string{"metadata", "annotations", key})
	}
	kind := u.GroupVersionKind().GroupKind()
	switch {
	case kind == PodGroup:
		paths = append(paths, []string{"spec"})
	case t.IsGang(kind):
		paths = append(paths, pathsOf(t[kind])...)
	}
	object, _ := prune(u.Object, paths).(map[string]any)
	return &unstructured.Unstructured{Object: object}
}

// pathsOf returns the keys of the fields that Read and End need.
func pathsOf(kind *v1alpha1.WorkloadKind) (paths [][]string) {
	add := func(from, path string, more ...string) {
		switch {
		case path == "":
		case strings.HasPrefix(path, "."):
			paths = append(paths, slices.Concat(keysOf(path), more))
		default:
			paths = append(paths, slices.Concat(keysOf(from), keysOf(path), more))
		}
	}
	for _, condition := range kind.Finished {
		path, _, _ := strings.Cut(condition, "=")
		add("", path)
	}
	for _, key := range []string{"type", "status", "lastTransitionTime"} {
		add("", statusConditions, key)
	}
	add("", kind.MinRoles)
	for _, path := range kind.MinMember {
		add("", path)
	}
	for _, r := range kind.Roles {
		fields := []string{"name", r.Replicas, r.PodsPerReplica, r.SegmentSize, r.Excluded}
		for _, path := range append(fields, r.StartsLater...) {
			path, _, _ = strings.Cut(path, "=")
			add(r.Path, path)
		}
		for _, key := range roleAnnotations {
			add(r.Path, r.Annotations, key)
		}
	}
	return paths
}

// OwnAnnotations returns the annotations of capmgr and KAI Scheduler, nil if there are none.
func OwnAnnotations(annotations map[string]string) map[string]string {
	own := maps.Clone(annotations)
	maps.DeleteFunc(own, func(key, _ string) bool {
		return !strings.HasPrefix(key, "capmgr.io/") && !strings.HasPrefix(key, "kai.scheduler/")
	})
	if len(own) == 0 {
		return nil
	}
	return own
}
