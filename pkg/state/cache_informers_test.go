package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// An object can be deleted while the watch is interrupted. The deletion then arrives as a tombstone, or as an update to
// a new object with the same name.
func TestMissedDeletions(t *testing.T) {
	meta := func(uid string) metav1.ObjectMeta {
		return metav1.ObjectMeta{
			Namespace: "ml", Name: "x", UID: types.UID(uid), ResourceVersion: uid,
			Labels: map[string]string{v1alpha1.QueueLabel: "q"},
		}
	}
	gangUIDs := func(s *snapshot.Snapshot) (uids []string) {
		for _, g := range s.Gangs {
			uids = append(uids, g.UID)
		}
		return uids
	}
	podUIDs := func(s *snapshot.Snapshot) (uids []string) {
		for _, p := range s.Node("n").Pods {
			uids = append(uids, p.UID)
		}
		return uids
	}
	objects := map[string]struct {
		handler func(*state.Cache) cache.ResourceEventHandler
		object  func(uid string) any
		uids    func(*snapshot.Snapshot) []string
	}{
		"PendingPod": {(*state.Cache).Pods, func(uid string) any {
			return &corev1.Pod{ObjectMeta: meta(uid), Spec: corev1.PodSpec{SchedulerName: "capmgr"}}
		}, gangUIDs},
		"BoundPod": {(*state.Cache).Pods, func(uid string) any {
			return &corev1.Pod{ObjectMeta: meta(uid), Spec: corev1.PodSpec{NodeName: "n"}}
		}, podUIDs},
		"RayCluster": {(*state.Cache).RayClusters, func(uid string) any {
			return &rayv1.RayCluster{ObjectMeta: meta(uid)}
		}, gangUIDs},
	}
	for name, o := range objects {
		deletions := map[string]struct {
			deliver func(h cache.ResourceEventHandler)
			want    []string
		}{
			"Tombstone": {func(h cache.ResourceEventHandler) {
				h.OnDelete(cache.DeletedFinalStateUnknown{Key: "ml/x", Obj: o.object("1")})
			}, nil},
			"Replaced": {func(h cache.ResourceEventHandler) {
				h.OnUpdate(o.object("1"), o.object("2"))
			}, []string{"2"}},
			"ReplacedAndDeleted": {func(h cache.ResourceEventHandler) {
				h.OnUpdate(o.object("1"), o.object("2"))
				h.OnDelete(o.object("2"))
			}, nil},
		}
		for deletion, d := range deletions {
			t.Run(name+deletion, func(t *testing.T) {
				c := newCache()
				c.Nodes().OnAdd(node("n"), true)
				h := o.handler(c)
				h.OnAdd(o.object("1"), true)
				c.Advance(noon)
				if diff := cmp.Diff([]string{"1"}, o.uids(c.Snapshot())); diff != "" {
					t.Fatalf("UIDs before the deletion (-want +got):\n%s", diff)
				}
				d.deliver(h)
				c.Advance(noon)
				if diff := cmp.Diff(d.want, o.uids(c.Snapshot())); diff != "" {
					t.Errorf("UIDs after the deletion (-want +got):\n%s", diff)
				}
			})
		}
	}
}
