package kinds

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const statusConditions = ".status.conditions.*"

// finalConditions are the types of conditions with which the operators of Kubeflow, JobSet and most others report that
// they will not run an object again.
var finalConditions = []string{"Succeeded", "Complete", "Completed", "Failed"}

// End returns how an object has finished, or nil if it has not.
func (t Table) End(u *unstructured.Unstructured) *snapshot.End {
	kind, top := t[u.GroupVersionKind().GroupKind()], field{object: u.Object, value: u.Object}
	if kind != nil && len(kind.Finished) > 0 {
		k := slices.IndexFunc(kind.Finished, top.holds)
		if k < 0 {
			return nil
		}
		_, state, _ := strings.Cut(kind.Finished[k], "=")
		return &snapshot.End{State: state}
	}
	for _, c := range top.all(statusConditions) {
		if state := c.child("type").text(); slices.Contains(finalConditions, state) && c.holds("status=True") {
			at, _ := time.Parse(time.RFC3339, c.child("lastTransitionTime").text()) // The time is optional.
			return &snapshot.End{State: state, At: at}
		}
	}
	return nil
}
