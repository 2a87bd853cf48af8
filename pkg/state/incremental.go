package state

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// lastSnapshot is the content of the last snapshot, and what has changed since. The next one converts only that. What
// has not changed has the same pointer in both, by which readers recognize it.
type lastSnapshot struct {
	*tracker

	workloads  map[types.UID]*workload
	byRoot     workloadsByRoot
	gangs      []*snapshot.Gang           // by ID
	nodes      []*snapshot.Node           // by name
	podsOnNode map[string][]*snapshot.Pod // by UID; shared with the last snapshot, so copied before it is changed
	byInstance map[string]string          // names of the nodes; nil: it has to be made again
	copied     map[string]bool            // nodes whose pods have been copied
}

// workload is an owner or a PodGroup with its pods, or a pod without one. Workloads with the same root form gangs
// together: see grouping.go.
type workload struct {
	pods  []*pod
	gangs []*snapshot.Gang
	root  types.UID // "" before the first snapshot
}

func newLastSnapshot(t *tracker) lastSnapshot {
	return lastSnapshot{
		tracker:    t,
		workloads:  map[types.UID]*workload{},
		byRoot:     workloadsByRoot{},
		podsOnNode: map[string][]*snapshot.Pod{},
		copied:     map[string]bool{},
	}
}

// addPod adds a pod to its workload.
func (l *lastSnapshot) addPod(p *pod) {
	key := p.workload()
	w := l.workloads[key]
	if w == nil {
		w = &workload{}
		l.workloads[key] = w
	}
	w.pods = append(w.pods, p)
	l.markWorkload(key)
	l.markAsOwner(p)
}

// markAsOwner marks the workload of what a pod owns, whose root depends on the pod.
func (l *lastSnapshot) markAsOwner(p *pod) {
	if l.workloads[p.object.UID] != nil || l.byRoot[p.object.UID] != nil {
		l.markWorkload(p.object.UID)
	}
}

// removePod removes a pod from its workload and node; nil has no effect.
func (l *lastSnapshot) removePod(p *pod) {
	if p == nil {
		return
	}
	w := l.workloads[p.workload()]
	w.pods = slices.DeleteFunc(w.pods, func(o *pod) bool { return o == p })
	l.markPod(p)
	l.markAsOwner(p)
	l.publishPod(p, nil)
}

// publishPod replaces the pod in the snapshot; nil removes it.
func (l *lastSnapshot) publishPod(p *pod, published *snapshot.Pod) {
	if old := p.published; old != nil && old.Node != "" {
		l.copyPodsOn(old.Node)
		l.podsOnNode[old.Node] = slices.DeleteFunc(l.podsOnNode[old.Node],
			func(o *snapshot.Pod) bool { return o == old })
		if len(l.podsOnNode[old.Node]) == 0 {
			delete(l.podsOnNode, old.Node)
		}
	}
	p.published = published
	if published != nil && published.Node != "" {
		l.copyPodsOn(published.Node)
		l.podsOnNode[published.Node] = append(l.podsOnNode[published.Node], published)
	}
}

// copyPodsOn copies the pods of a node, because the last snapshot shares them.
func (l *lastSnapshot) copyPodsOn(node string) {
	l.markNode(node)
	if !l.copied[node] {
		l.copied[node] = true
		l.podsOnNode[node] = slices.Clone(l.podsOnNode[node])
	}
}

// gang returns a gang by ID, nil if there is none.
func (l *lastSnapshot) gang(id string) *snapshot.Gang { return find(l.gangs, id, gangName) }

// node returns a node by name, nil if there is none.
func (l *lastSnapshot) node(name string) *snapshot.Node { return find(l.nodes, name, nodeName) }

// maxSingleUpdates limits how many changes are inserted one by one. For more, sorting the list again is cheaper.
const maxSingleUpdates = 256

// update returns a copy of a list sorted by name, without the removed elements and with the added ones.
func update[T any](list, removed, added []*T, name func(*T) string) []*T {
	list = slices.Clone(list)
	if len(removed)+len(added) > maxSingleUpdates {
		drop := make(map[*T]bool, len(removed))
		for _, v := range removed {
			drop[v] = true
		}
		list = append(slices.DeleteFunc(list, func(v *T) bool { return drop[v] }), added...)
		slices.SortFunc(list, func(x, y *T) int { return cmp.Compare(name(x), name(y)) })
		return list
	}
	for _, v := range removed {
		if k, found := search(list, name(v), name); found {
			list = slices.Delete(list, k, k+1)
		}
	}
	for _, v := range added {
		k, _ := search(list, name(v), name)
		list = slices.Insert(list, k, v)
	}
	return list
}

func search[T any](list []*T, name string, nameOf func(*T) string) (index int, found bool) {
	return slices.BinarySearchFunc(list, name, func(v *T, name string) int { return cmp.Compare(nameOf(v), name) })
}

func find[T any](list []*T, name string, nameOf func(*T) string) *T {
	if k, found := search(list, name, nameOf); found {
		return list[k]
	}
	return nil
}

func gangName(g *snapshot.Gang) string { return string(g.ID) }

func nodeName(n *snapshot.Node) string { return n.Name }

func queueName(q *snapshot.Queue) string { return q.Name }
