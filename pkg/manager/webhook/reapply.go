package webhook

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"

	"gomodules.xyz/jsonpatch/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// RayClustersPath is the URL path at which KeepWorkerGroups is served.
const RayClustersPath = "/rayclusters"

// KeepWorkerGroups handles updates of RayClusters. If a client asks again for the size that it has asked for before, a worker
// group keeps the size that capmgr has given it.
//
// Worker groups are an atomic list, so kubectl and GitOps tools replace all of their fields whenever they apply a manifest,
// even those that the manifest omits. KubeRay would then create or delete workers before capmgr could correct the numbers.
func KeepWorkerGroups() admission.Handler {
	return admission.HandlerFunc(func(_ context.Context, r admission.Request) admission.Response {
		var stored, applied sizedCluster
		if err := json.Unmarshal(r.OldObject.Raw, &stored); err != nil {
			return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the stored RayCluster: %w", err))
		}
		if err := json.Unmarshal(r.Object.Raw, &applied); err != nil {
			return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the new RayCluster: %w", err))
		}
		return admission.Patched("", keepSizes(&stored, &applied)...)
	})
}

// sizedCluster has the fields of a RayCluster that determine the sizes of its worker groups.
type sizedCluster struct {
	metav1.ObjectMeta `json:"metadata"`

	Spec struct {
		Autoscaled bool         `json:"enableInTreeAutoscaling"`
		Groups     []sizedGroup `json:"workerGroupSpecs"`
	} `json:"spec"`
}

type sizedGroup struct {
	Name          string         `json:"groupName"`
	Replicas      int            `json:"replicas"` // The API server turns an omitted value into 0.
	MinReplicas   int            `json:"minReplicas"`
	MaxReplicas   *int           `json:"maxReplicas"`
	ScaleStrategy map[string]any `json:"scaleStrategy"`
}

func (g sizedGroup) maximum() int { return ptr.Deref(g.MaxReplicas, math.MaxInt32) }

// counts returns nothing for an invalid annotation, which the status of the workload reports.
func (c *sizedCluster) counts(annotation string) map[string]int {
	counts, _ := ray.ParseCounts(c.Annotations[annotation])
	return counts
}

// hasInManifest reports whether a client has applied an annotation, on the client side or on the server side.
func (c *sizedCluster) hasInManifest(annotation string) bool {
	return strings.Contains(c.Annotations[corev1.LastAppliedConfigAnnotation], annotation) ||
		slices.ContainsFunc(c.ManagedFields, func(f metav1.ManagedFieldsEntry) bool {
			return f.Operation == metav1.ManagedFieldsOperationApply && f.FieldsV1 != nil &&
				strings.Contains(string(f.FieldsV1.GetRawBytes()), annotation)
		})
}

func keepSizes(stored, applied *sizedCluster) (patch []jsonpatch.Operation) {
	record, err := ray.ReadRecord(stored.Annotations)
	// capmgr changes its record together with the sizes, and `capmgr release` removes it.
	isByCapmgr := stored.Annotations[v1alpha1.WorkersAnnotation] != applied.Annotations[v1alpha1.WorkersAnnotation]
	if err != nil || isByCapmgr || stored.Spec.Autoscaled != applied.Spec.Autoscaled {
		return nil
	}
	before := map[string]sizedGroup{}
	for _, g := range stored.Spec.Groups {
		before[g.Name] = g
	}
	field, annotation, keep := "replicas", v1alpha1.DesiredReplicasAnnotation, groupUpdate.replicas
	if applied.Spec.Autoscaled {
		field, annotation, keep = "maxReplicas", v1alpha1.DesiredMaxReplicasAnnotation, groupUpdate.maxReplicas
	}
	desired, isInManifest := applied.counts(annotation), applied.hasInManifest(annotation)
	for k, g := range applied.Spec.Groups {
		n, isDesired := desired[g.Name]
		old, existed := before[g.Name]
		if !isDesired || !existed {
			continue
		}
		wrote := record[g.Name]
		value, ok := keep(groupUpdate{stored: old, applied: g, wrote: wrote, desired: n, isDeclared: isInManifest || wrote.Declared})
		if !ok {
			continue
		}
		path := fmt.Sprintf("/spec/workerGroupSpecs/%d/", k)
		patch = append(patch, jsonpatch.NewOperation("add", path+field, value))
		if len(g.ScaleStrategy) == 0 && old.ScaleStrategy != nil { // It names the workers that are leaving.
			patch = append(patch, jsonpatch.NewOperation("add", path+"scaleStrategy", old.ScaleStrategy))
		}
	}
	return patch
}

// groupUpdate is an update of a worker group for which an annotation has the user's number.
type groupUpdate struct {
	stored, applied sizedGroup
	wrote           ray.GroupRecord
	desired         int
	// isDeclared is true if the user has set the annotation. Otherwise, 0 replicas are a request to remove the workers.
	isDeclared bool
}

// replicas returns the value to store instead of the applied one, if there is one.
func (u groupUpdate) replicas() (int, bool) {
	current := u.stored.Replicas
	isOmitted := u.isDeclared && u.applied.Replicas == 0
	isByCapmgr := u.wrote.Replicas != nil && *u.wrote.Replicas == current
	isInRange := u.applied.MinReplicas <= current && current <= u.applied.maximum()
	switch {
	case u.applied.Replicas == current:
		return 0, false
	case isByCapmgr && isInRange:
		return current, isOmitted || u.applied.Replicas == u.desired
	}
	return u.desired, isOmitted
}

// maxReplicas returns the value to store instead of the applied one, if there is one.
func (u groupUpdate) maxReplicas() (int, bool) {
	current := u.stored.maximum()
	isByCapmgr := u.wrote.MaxReplicas != nil && *u.wrote.MaxReplicas == current
	return current, isByCapmgr && u.applied.maximum() == u.desired && u.applied.MinReplicas <= current
}
