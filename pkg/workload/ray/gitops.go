package ray

import (
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// gitOpsTools has the tools that undo changes to the objects that they apply, by the name of their field manager. Labels would not
// identify them, because those are configurable, and KubeRay copies them to the objects that it creates.
var gitOpsTools = map[string]string{
	"argocd-controller":             "Argo CD",
	"argocd-application-controller": "Argo CD",
	"kustomize-controller":          "Flux",
	"helm-controller":               "Flux",
}

const argoTrackingAnnotation = "argocd.argoproj.io/tracking-id"

// GitOpsFields returns the managed fields of GitOps tools. These are the only ones that a decision needs.
func GitOpsFields(o metav1.Object) (entries []metav1.ManagedFieldsEntry) {
	for _, entry := range o.GetManagedFields() {
		if gitOpsTools[entry.Manager] != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// readPathKeys has the keys of all paths that the callers of manages ask for.
var readPathKeys = []string{"f:spec", "f:rayClusterConfig", "f:suspend", "f:backoffLimit"}

// PrunedGitOpsFields is like GitOpsFields, but keeps only the paths that a decision reads. The others contain the names of environment
// variables and the keys of maps, which must not get into a snapshot file.
func PrunedGitOpsFields(o metav1.Object) []metav1.ManagedFieldsEntry {
	entries := GitOpsFields(o)
	for k, entry := range entries {
		entries[k].FieldsV1 = nil
		var paths map[string]any
		if entry.FieldsV1 != nil && json.Unmarshal(entry.FieldsV1.GetRawBytes(), &paths) == nil {
			prunePaths(paths)
			text, _ := json.Marshal(paths) //nolint:errchkjson // Nested maps with string keys can always be encoded.
			entries[k].FieldsV1 = metav1.NewFieldsV1(string(text))
		}
	}
	return entries
}

func prunePaths(paths map[string]any) {
	for key, value := range paths {
		if below, isMap := value.(map[string]any); isMap && slices.Contains(readPathKeys, key) {
			prunePaths(below)
		} else {
			delete(paths, key)
		}
	}
}

// keepsMaxReplicas reports whether capmgr must leave maxReplicas of a RayCluster alone. Worker groups are an atomic list, so a tool that
// restores this field also resets the replicas that Ray's autoscaler has written.
func keepsMaxReplicas(rc metav1.Object) bool {
	if choice := rc.GetAnnotations()[v1alpha1.LowerMaxReplicasAnnotation]; choice == "true" || choice == "false" {
		return choice == "false"
	}
	return len(GitOpsFields(rc)) > 0
}

// SuspendOwner returns the GitOps tool that has written the current value of the suspend field, or "" if there is none.
func SuspendOwner(o metav1.Object) string { return ownerOf(o, "suspend") }

// ownerOf returns the GitOps tool that manages a field of the spec.
func ownerOf(o metav1.Object, field string) string {
	for _, entry := range GitOpsFields(o) {
		if manages(entry, field) {
			return gitOpsTools[entry.Manager]
		}
	}
	return ""
}

// manages reports whether an entry has a field of the spec, which must be in readPathKeys. In a RayService, capmgr writes only to
// rayClusterConfig.
func manages(entry metav1.ManagedFieldsEntry, field string) bool {
	var fields struct {
		Spec map[string]map[string]any `json:"f:spec"`
	}
	if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
		return false
	}
	ofCluster, isService := fields.Spec["f:rayClusterConfig"]
	return ofCluster["f:"+field] != nil || !isService && fields.Spec["f:"+field] != nil
}

// UndoesSuspensions reports whether a GitOps tool owned the suspend field before the last suspension, and has taken it back. A line that is
// added to the manifest only after a suspension is the user's way to resume.
func UndoesSuspensions(o metav1.Object) bool {
	return o.GetAnnotations()[v1alpha1.SuspendOwnerAnnotation] != "" && SuspendOwner(o) != ""
}

// StaysStopped reports whether a GitOps tool has undone a suspension that only a user may end. After other suspensions, the new pods
// simply wait for their turn.
func StaysStopped(o metav1.Object) bool {
	mode := snapshot.Suspension(o.GetAnnotations()[v1alpha1.SuspensionAnnotation])
	return (mode == snapshot.SuspendedIdle || mode == snapshot.SuspendedAtMaxRuntime) && UndoesSuspensions(o)
}
