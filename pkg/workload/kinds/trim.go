package kinds

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// Trim returns only the fields of an object that capmgr reads. That saves memory, and it drops environment variables and commands,
// which may contain secrets. The result shares its values with the object.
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
		paths = append(paths, pathsOf(t[kind], u)...)
	}
	object, _ := prune(u.Object, paths).(map[string]any)
	return &unstructured.Unstructured{Object: object}
}

// pathsOf returns the keys of the fields that Read and End need.
func pathsOf(kind *v1alpha1.WorkloadKind, u *unstructured.Unstructured) (paths [][]string) {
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
	for _, path := range slices.Concat(kind.MinMember, restartFields[kind.Kind]) {
		add("", path)
	}
	for _, r := range kind.Roles {
		fields := []string{"name", r.Replicas, r.PodsPerReplica, r.MaxPodsPerReplica, r.SegmentSize, r.Excluded, r.DependsOn}
		for _, path := range slices.Concat(fields, r.StartsWhenReady, r.StartsLater, r.ExclusiveTopology, r.NotExclusive) {
			path, _, _ = strings.Cut(path, "=")
			add(r.Path, path)
		}
		for _, key := range roleAnnotations {
			add(r.Path, r.Annotations, key)
		}
	}

	roles := rolesOf(kind, field{object: u.Object, value: u.Object})
	if len(roles) > maxParts || !plansPods(roles) {
		return paths
	}
	isSpark := u.GroupVersionKind().GroupKind() == sparkApplication
	for _, r := range kind.Roles {
		annotations := keysOfReadAnnotations(roles, r.Template)
		for _, template := range r.Template {
			for _, path := range templateFields {
				add(r.Path, template, keysOf(path)...)
			}
			for _, key := range annotations {
				add(r.Path, template, "metadata", "annotations", key)
			}
		}
		if isSpark {
			for _, path := range slices.Concat(sparkFields, fieldsOfContainers("sidecars")) {
				add(r.Path, path)
			}
			for _, key := range annotations {
				add(r.Path, "annotations", key)
			}
		}
	}
	return paths
}

// templateFields are the fields of a pod template that decide where its pods can run. Ephemeral volumes are left out,
// because their claims do not exist before the pod does.
var templateFields = slices.Concat(
	strings.Fields(`metadata.labels spec.schedulerName spec.priorityClassName spec.nodeSelector spec.affinity
		spec.tolerations spec.topologySpreadConstraints spec.hostNetwork spec.resources spec.resourceClaims
		spec.volumes.*.name spec.volumes.*.persistentVolumeClaim`),
	fieldsOfContainers("spec.containers"), fieldsOfContainers("spec.initContainers"))

func fieldsOfContainers(list string) (paths []string) {
	for key := range strings.FieldsSeq("name resources ports restartPolicy") {
		paths = append(paths, list+"."+everyEntry+"."+key)
	}
	return paths
}

// keysOfReadAnnotations returns the keys of the annotations that capmgr reads in the pod templates of some roles.
func keysOfReadAnnotations(roles []role, templates []string) (keys []string) {
	for _, r := range roles {
		for _, f := range slices.Concat(r.at(templates...).all("metadata.annotations.*"), r.all("annotations.*")) {
			if isOwnAnnotation(f.key) || sharing.IsAnnotation(f.key) {
				keys = append(keys, f.key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func isOwnAnnotation(key string) bool {
	return strings.HasPrefix(key, "capmgr.io/") || strings.HasPrefix(key, "kai.scheduler/")
}

// OwnAnnotations returns the annotations that belong to capmgr or KAI Scheduler, apart from some exceptions, or nil if there are none. The
// result may be the given map, so it must not be modified.
func OwnAnnotations(annotations map[string]string, except ...string) map[string]string {
	isOther := func(key, _ string) bool { return !isOwnAnnotation(key) || slices.Contains(except, key) }
	own := annotations
	for key, value := range annotations {
		if isOther(key, value) {
			own = maps.Clone(annotations)
			maps.DeleteFunc(own, isOther)
			break
		}
	}
	if len(own) == 0 {
		return nil
	}
	return own
}
