package limits

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// VacancyOf returns the vacancy that some running pods of a gang will leave on the nodes of node groups.
func (s *Starts) VacancyOf(g *gang.Info, pods []*snapshot.Pod) snapshot.Vacancy {
	v := snapshot.Vacancy{LostAt: s.snapshot.Now, Admission: snapshot.Admission{Queue: g.Queue}}
	for _, p := range pods {
		isHelper := p.Request.MilliGPU == 0 && g.Allocated.MilliGPU > 0
		if n := s.snapshot.Node(p.Node); n != nil && n.Group != "" && !isHelper {
			v.Pods, v.NodeGroup, v.MilliGPU = v.Pods+1, n.Group, v.MilliGPU+p.Request.MilliGPU
			v.Hourly += s.tariff.HourlyCharge(p)
		}
	}
	return v
}

// Displaces reports whether the placements of a gang are within a scaling limit only as long as the last of some vacancies stays open,
// given that the others are filled.
func (s *Starts) Displaces(g *gang.Info, placed []snapshot.PlannedChange, vacancies []snapshot.Vacancy) bool {
	l, last := s.Account, vacancies[len(vacancies)-1:]
	var groups []*snapshot.NodeGroup
	for _, c := range placed {
		if in := s.snapshot.NodeGroup(c.Node.Group); in != nil && !slices.Contains(groups, in) && !l.tariff.StaysAnyway(in, c.Node) {
			groups = append(groups, in)
		}
	}
	return slices.ContainsFunc(groups, func(in *snapshot.NodeGroup) bool {
		usedBeside := func(kind Kind, queue, group string) int64 { // The check adds one node to this.
			after := l.used(queue).staying.seenFrom(group).plus(l.vacant(vacancies, queue, group), 1)
			return kind.measure(after.plus(amountOfNodes(in, 1), -1)) - kind.roundingError()
		}
		return slices.ContainsFunc(l.exceededOfQueues(l.pathOf(g.Queue), in, 1, usedBeside), func(e Exceeded) bool {
			isExempt := e.Kind.measure(l.used(e.Queue).staying.seenFrom(in.Name)) > e.Allowed
			return !isExempt && e.Kind.measure(l.vacant(last, e.Queue, in.Name)) > 0
		})
	}) && s.predecessorOf(g).replaced == nil
}

// savedWith returns what a queue stops paying for the nodes that it is losing together with a pod, and has not spent again. The first
// successor pays for a whole node, although the others belong to other workloads, or follow only when a drain can go on.
func (s *Starts) savedWith(v snapshot.Vacancy, pod *snapshot.Pod) (saved snapshot.Dollars) {
	l, queue := s.Account, v.Admission.Queue
	for _, other := range s.snapshot.Vacancies {
		if other.Admission.Queue == queue && other.NodeGroup == v.NodeGroup && other.LostAt.Sub(v.LostAt).Abs() < snapshot.PodCreationTimeout {
			saved += other.Hourly
		}
	}
	saved -= max(0, l.used(queue).growth.cost)
	for _, n := range s.cordonedNodes() {
		if n.Group != v.NodeGroup {
			continue
		}
		if t := l.touch(n); gang.Sum(t.pods).Add(pod.Request).FitsIn(n.Allocatable) { // Otherwise, the pod has not come from this node.
			saved += l.chargeOf(queue, n, t.staying).cost
		}
	}
	for _, n := range s.unusedNodes() {
		if _, buyers := l.buyerOf(n); slices.Contains(buyers, queue) {
			saved -= l.tariff.Bill(n).Hourly
		}
	}
	return saved
}

// unusedNodes returns the nodes that are on their way, and the usable ones that are empty.
func (s *Starts) unusedNodes() (nodes []*snapshot.Node) {
	for _, n := range s.nodes.Upcoming {
		nodes = append(nodes, n.Node)
	}
	for _, n := range s.nodes.Notable {
		if n.Usable && !n.RunsWork() {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func (s *Starts) cordonedNodes() []*snapshot.Node {
	if s.cordoned == nil {
		s.cordoned = slices.DeleteFunc(slices.Clone(s.snapshot.Nodes), func(n *snapshot.Node) bool { return !n.Cordoned })
	}
	return s.cordoned
}

// vacant returns what the lost pods of a queue and its descendants counted against its limits.
func (l *Account) vacant(vacancies []snapshot.Vacancy, queue, group string) amount {
	var sum tally
	for _, v := range vacancies {
		g := l.snapshot.NodeGroup(v.NodeGroup)
		if g == nil || !slices.Contains(l.pathOf(v.Admission.Queue), queue) {
			continue
		}
		node, a := amountOfNodes(g, 1), amount{cost: v.Hourly, milliGPU: v.MilliGPU, nodesInGroup: v.Pods}
		if node.cost > 0 { // The price shows for how many free GPUs the pods have paid.
			paid := billing.Scale(node.milliGPU, int64(v.Hourly), int64(node.cost))
			a.milliGPU = max(a.milliGPU, min(paid, node.milliGPU*int64(v.Pods)))
		}
		if node.milliGPU > 0 {
			a.nodesInGroup = int((a.milliGPU + node.milliGPU - 1) / node.milliGPU)
		}
		sum.count(g.Name, a, 1)
	}
	return sum.seenFrom(group)
}
