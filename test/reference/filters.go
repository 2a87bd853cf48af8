package reference

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// filters has its own instances of kube-scheduler's plugins, so that it shares no state with the decision.
type filters struct {
	*fit.Checker

	// volumes has the objects that the plugins were set up with. Pods and nodes are passed to the plugins with each question instead.
	volumes []runtime.Object
	classes int
}

// update sets up the plugins again, but only if a volume or a claim has changed, because the setup takes longer than most checks.
func (f *filters) update(objects *store.Store) (err error) {
	var volumes []runtime.Object
	for _, v := range store.List[*corev1.PersistentVolume](objects) {
		volumes = append(volumes, v)
	}
	for _, claim := range store.List[*corev1.PersistentVolumeClaim](objects) {
		volumes = append(volumes, claim)
	}
	if f.Checker != nil && slices.Equal(volumes, f.volumes) {
		return nil
	}
	f.volumes = volumes
	if f.Checker, err = fit.NewStatic(volumes); err != nil {
		return fmt.Errorf("set up the filters: %w", err)
	}
	return nil
}

// newClass returns a class that no other pod has had, so that an answer for one pod is never used for another.
func (f *filters) newClass() string {
	f.classes++
	return "alone-" + strconv.Itoa(f.classes)
}

// newPod returns a pod for which all plugins run on each node.
func (f *filters) newPod(object *corev1.Pod) *snapshot.Pod {
	return &snapshot.Pod{
		UID: string(object.UID), Namespace: object.Namespace, Name: object.Name,
		Class: f.newClass(), NeedsPerNodeCheck: true, Object: object,
	}
}

// begin gives the plugins a set of nodes and the pods that are placed on them.
func (f *filters) begin(now time.Time, nodes []*node, placed placement) {
	state := &snapshot.Snapshot{Now: now}
	for _, n := range nodes {
		built := &snapshot.Node{Name: n.name(), Object: n.object}
		for _, a := range placed {
			if a.node == n {
				built.Pods = append(built.Pods, a.pod.forFilters)
			}
		}
		state.Nodes = append(state.Nodes, built)
	}
	f.Begin(state)
}

// pass reports whether the plugins let a pod run on a node. The node need not be one of the nodes that were passed to begin.
func (f *filters) pass(p *pod, n *node) bool {
	created := p.forFilters
	if p.follows != "" && p.isSpread() {
		object := p.object.DeepCopy()
		object.Spec.NodeSelector = labels.Merge(labels.Set{p.follows: n.object.Labels[p.follows]}, object.Spec.NodeSelector)
		created = f.newPod(object)
	}
	reason, err := f.Fits(created, &snapshot.Node{Name: n.name(), Object: n.object}, nil, false)
	return reason == "" && err == nil
}
