package state

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// workloadIndex groups the pods into workloads, which are the units that a snapshot converts again.
type workloadIndex struct {
	*tracker
	last *lastSnapshot

	byKey  map[types.UID]*workload // See pod.workload for the key.
	byRoot workloadsByRoot
}

func newWorkloadIndex(t *tracker, last *lastSnapshot) *workloadIndex {
	return &workloadIndex{tracker: t, last: last, byKey: map[types.UID]*workload{}, byRoot: workloadsByRoot{}}
}

// workload is an owner or a PodGroup with its pods, or a pod that has neither. Workloads with the same root form their
// gangs together.
type workload struct {
	pods  []*pod
	gangs []*snapshot.Gang // Only a root has gangs.
	root  types.UID        // This is empty until a snapshot has seen the workload.
}

// addPod adds a pod to its workload.
func (x *workloadIndex) addPod(p *pod) {
	key := p.workload()
	w := x.byKey[key]
	if w == nil {
		w = &workload{}
		x.byKey[key] = w
	}
	w.pods = append(w.pods, p)
	x.markWorkload(key)
	x.markAsOwner(p)
}

// markAsOwner marks the workload of the objects that a pod owns, if there are any, because their root depends on the pod.
func (x *workloadIndex) markAsOwner(p *pod) {
	if x.byKey[p.object.UID] != nil || x.byRoot[p.object.UID] != nil {
		x.markWorkload(p.object.UID)
	}
}

// removePod removes a pod from its workload and its node. It does nothing if the pod is nil.
func (x *workloadIndex) removePod(p *pod) {
	if p == nil {
		return
	}
	w := x.byKey[p.workload()]
	w.pods = slices.DeleteFunc(w.pods, func(o *pod) bool { return o == p })
	x.markPod(p)
	x.markAsOwner(p)
	x.last.publishPod(p, nil)
}

// podsOf returns the pods of all workloads that have the given root, sorted by UID.
func (x *workloadIndex) podsOf(root types.UID) (pods []*pod) {
	for _, key := range x.byRoot[root] {
		if w := x.byKey[key]; w != nil {
			pods = append(pods, w.pods...)
		}
	}
	slices.SortFunc(pods, func(x, y *pod) int { return cmp.Compare(x.object.UID, y.object.UID) })
	return pods
}

// workloadsByRoot holds the sorted keys of the workloads of each root. It uses slices, because most roots have only one workload and a set
// would waste memory.
type workloadsByRoot map[types.UID][]types.UID

func (m workloadsByRoot) add(root, key types.UID) {
	if k, found := slices.BinarySearch(m[root], key); !found {
		m[root] = slices.Insert(m[root], k, key)
	}
}

func (m workloadsByRoot) remove(root, key types.UID) {
	if k, found := slices.BinarySearch(m[root], key); found {
		m[root] = slices.Delete(m[root], k, k+1)
	}
	if len(m[root]) == 0 {
		delete(m, root)
	}
}
