package reference

import (
	"fmt"
	"slices"
	"strings"
)

// question asks whether some pods can all be placed.
type question struct {
	pods []*pod
	// staying has the pods that keep their places.
	staying []*pod

	// evicted has the pods that leave for the sake of the pods. They still count against the scaling limits, because nothing is evicted in
	// order to buy.
	evicted []*pod

	// allows reports whether a pod may go to a node. If it is nil, pods may use all nodes that are usable now.
	allows func(*pod, *node) bool
	// shunsSpot is true if the pods may neither use nor buy Spot nodes.
	shunsSpot bool
	// accepts may rule out an answer, or the beginning of one. It may be nil.
	accepts func(placement) bool
	// chosenGPUs has the shared GPUs that some pods must take if they go to the same node.
	chosenGPUs placement
	// buyer is the gang within whose limits nodes may be bought. If it is nil, no nodes may be bought.
	buyer *gang
	// ignoresScalingLimits lets the pods use existing nodes whatever the scaling limits of their queues are.
	ignoresScalingLimits bool
	// mayChangeModel lets the missing pods of a minimum have another GPU model than its running ones.
	mayChangeModel bool
	// liftsGates places pods as if their scheduling gates had been removed.
	liftsGates bool
	// ignoresTopology places pods without regard to their Topology levels. Requirements for a single zone or instance type still apply.
	ignoresTopology bool
}

// assignment is the place of a pod.
type assignment struct {
	pod  *pod
	node *node
	// sharedGPU names the GPU that the pod uses, if the pod gets only a fraction of a GPU.
	sharedGPU string
}

// placement is an answer to a question.
type placement []assignment

func (p placement) String() string {
	var texts []string
	for _, a := range p {
		texts = append(texts, a.pod.object.Name+" on "+a.node.name())
	}
	return strings.Join(texts, ", ")
}

// asRunning returns the pods of a placement as they will be after they have been bound.
func (p placement) asRunning() (pods []*pod) {
	for _, a := range p {
		running := *a.pod
		running.node, running.sharedGPU = a.node, a.sharedGPU
		pods = append(pods, &running)
	}
	return pods
}

// newNodes returns the nodes of a placement that have to be bought.
func (p placement) newNodes() (nodes []*node) {
	for _, a := range p {
		if a.node.isNew() && !slices.Contains(nodes, a.node) {
			nodes = append(nodes, a.node)
		}
	}
	return nodes
}

// search is a depth-first search over all orders of the pods and all nodes. The order matters because kube-scheduler's
// filters see only the pods that have been placed before: a pod with an affinity has to follow its partner.
type search struct {
	*cluster
	question

	// placed begins with the staying pods, and the rest of it is the answer so far.
	placed placement
	// failed has the states that are known to lead nowhere. Many orders reach the same state.
	failed map[string]bool
}

// place answers a question. It returns false if there is no placement.
func (c *cluster) place(q question) (placement, bool) {
	if !c.withinQueueLimits(q.pods, q.staying) {
		return nil, false
	}
	accepts := q.accepts
	q.accepts = func(p placement) bool {
		return c.exceededModelBound(p, q.staying) == "" && (q.mayChangeModel || !changesModel(p, q.staying)) && (accepts == nil || accepts(p))
	}
	return c.search(q)
}

// placeBeyondLimits answers a question as if queues had no limits.
func (c *cluster) placeBeyondLimits(q question) (placement, bool) {
	q.ignoresScalingLimits = true
	return c.search(q)
}

func (c *cluster) search(q question) (placement, bool) {
	s := &search{cluster: c, question: q, placed: placesOf(q.staying), failed: map[string]bool{}}
	if !s.placeAll(q.pods) {
		return nil, false
	}
	return s.answer(), true
}

// placesOf returns where some running pods are.
func placesOf(running []*pod) (places placement) {
	for _, p := range running {
		places = append(places, assignment{p, p.node, p.sharedGPU})
	}
	return places
}

// fitsWhenBooted reports whether the pods also fit if all new nodes of the answer exist from the start. The search adds them one by one, so
// a topology spread has not counted the domains of the later ones.
func (s *search) fitsWhenBooted() bool {
	added := s.placed.newNodes()
	if len(added) == 0 || !slices.ContainsFunc(s.pods, (*pod).dependsOnOrder) {
		return true
	}
	booted, q := *s.cluster, s.question
	booted.nodes, q.buyer = slices.Concat(s.nodes, added), nil
	_, ok := booted.search(q)
	return ok
}

// fitsWhenCreated reports whether the pods of later stages keep their topology spread and their affinities if all pods of earlier stages
// are there before them.
func (s *search) fitsWhenCreated() bool {
	for _, stage := range []int{1, 2} {
		earlier := slices.DeleteFunc(slices.Clone(s.placed), func(a assignment) bool { return a.pod.stage >= stage })
		later := slices.DeleteFunc(slices.Clone(s.placed), func(a assignment) bool { return a.pod.stage != stage })
		if slices.ContainsFunc(later, func(a assignment) bool { return a.pod.dependsOnOrder() }) && !s.passInSomeOrder(earlier, later) {
			return false
		}
	}
	return true
}

// passInSomeOrder reports whether the filters accept the later assignments one after the other.
func (s *search) passInSomeOrder(earlier, later placement) bool {
	for k, a := range later {
		s.filters.begin(s.world.Now, slices.Concat(s.nodes, s.placed.newNodes()), earlier)
		if s.filters.pass(a.pod, a.node) && s.passInSomeOrder(append(slices.Clone(earlier), a), slices.Concat(later[:k], later[k+1:])) {
			return true
		}
	}
	return len(later) == 0
}

func (s *search) answer() placement { return s.placed[len(s.staying):] }

func (s *search) placeAll(pods []*pod) bool {
	if s.accepts != nil && !s.accepts(s.answer()) {
		return false
	}
	if len(pods) == 0 {
		return (s.ignoresScalingLimits || s.keepsScalingLimits()) && s.fitsWhenCreated() &&
			(s.buyer == nil || s.mayBuy(s.buyer, slices.Concat(s.placed, placesOf(s.evicted))) && s.fitsWhenBooted())
	}
	state := s.state()
	if s.failed[state] {
		return false
	}
	for _, a := range s.nextSteps(pods) {
		s.placed = append(s.placed, a)
		if s.placeAll(without(pods, []*pod{a.pod})) {
			return true
		}
		s.placed = s.placed[:len(s.placed)-1]
	}
	s.failed[state] = true
	return false
}

// nextSteps returns the assignments that are worth trying next. It leaves out only what cannot change the answer.
func (s *search) nextSteps(pods []*pod) (steps []assignment) {
	if s.buyer == nil && !s.haveRoomInTotal(pods) {
		return nil
	}
	isOrderFree := !slices.ContainsFunc(pods, (*pod).dependsOnOrder)
	for k, p := range pods {
		if slices.ContainsFunc(pods[:k], p.isLike) {
			continue
		}
		switch places := s.candidates(p); {
		case len(places) == 0 && !p.dependsOnOrder():
			return nil
		case !isOrderFree:
			steps = append(steps, places...)
		case steps == nil || len(places) < len(steps): // Any order will do, so take the pod with the fewest options.
			steps = places
		}
	}
	return steps
}

// dependsOnOrder reports whether placing other pods first can make more nodes suitable for a pod. For most pods, placing others first can
// only rule nodes out.
func (p *pod) dependsOnOrder() bool {
	return p.isSpread() || p.object.Spec.Affinity != nil && p.object.Spec.Affinity.PodAffinity != nil
}

func (p *pod) isSpread() bool { return len(p.object.Spec.TopologySpreadConstraints) > 0 }

// haveRoomInTotal reports whether the existing nodes would have room for some pods if the pods could be split arbitrarily.
func (s *search) haveRoomInTotal(pods []*pod) bool {
	needed, free := sum(pods), amount{}
	for _, n := range s.nodes {
		if slices.ContainsFunc(pods, func(p *pod) bool { return s.mayUse(p, n) }) {
			has, used := n.capacity, s.usedOn(n)
			free = free.plus(amount{max(0, has.cpu-used.cpu), max(0, has.memory-used.memory), max(0, has.gpu-used.gpu)})
		}
	}
	return needed.cpu <= free.cpu && needed.memory <= free.memory && needed.gpu <= free.gpu
}

// isLike reports whether two pods are interchangeable.
func (p *pod) isLike(other *pod) bool {
	return p.role == other.role && p.segment == other.segment && p.stage == other.stage && p.needs == other.needs &&
		len(p.object.Spec.Volumes) == 0
}

// state returns a key for the answer so far. Two answers have the same key if they differ only in the order of their assignments, or by
// swapping interchangeable pods.
func (s *search) state() string {
	var keys []string
	for _, a := range s.answer() {
		first := slices.IndexFunc(s.pods, func(p *pod) bool { return p == a.pod || p.isLike(a.pod) })
		keys = append(keys, fmt.Sprint(first, a.node.name(), "/", a.sharedGPU))
	}
	slices.Sort(keys)
	return strings.Join(keys, " ")
}

// candidates returns every place that a pod can take next.
func (s *search) candidates(p *pod) (places []assignment) {
	if len(p.object.Spec.SchedulingGates) > 0 && !s.liftsGates {
		return nil
	}
	s.filters.begin(s.world.Now, slices.Concat(s.nodes, s.placed.newNodes()), s.placed)
	for _, n := range s.nodesFor(p) {
		gpus := s.gpusFor(p, n)
		if len(gpus) > 0 && s.hasRoom(p, n) && s.keepsDomains(p, n) && s.filters.pass(p, n) {
			for _, gpu := range gpus {
				places = append(places, assignment{p, n, gpu})
			}
		}
	}
	return places
}

// nodesFor returns the nodes that exist or have been added, and one more of each node group in each zone.
func (s *search) nodesFor(p *pod) []*node {
	nodes := slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return !s.mayUse(p, n) })
	if s.buyer == nil {
		return nodes
	}
	added := s.placed.newNodes()
	nodes = append(nodes, added...)
	for _, g := range s.groups() {
		if s.shunsSpot && isSpot(g) {
			continue
		}
		count := len(slices.DeleteFunc(slices.Clone(added), func(n *node) bool { return n.group != g }))
		if count >= s.roomIn(g, s.placed) {
			continue
		}
		for _, zone := range s.zonesOnOffer(g) {
			n := templateNode(g, zone, fmt.Sprintf("new-%s-%d-in-%s", g.Name, count+1, zone))
			n.mayHaveAnyDriver = s.isHopeful && g.Serial == 0 // The group has never had a node.
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func (q question) mayUse(p *pod, n *node) bool {
	if q.shunsSpot && isSpot(n.group) {
		return false
	}
	if q.allows != nil {
		return n.usable && q.allows(p, n)
	}
	return n.usable && !n.booting
}

func (s *search) usedOn(n *node) (used amount) {
	for _, a := range s.placed {
		if a.node == n {
			used = used.plus(a.pod.needs)
		}
	}
	return used
}

func (s *search) hasRoom(p *pod, n *node) bool {
	used := s.usedOn(n).plus(p.needs)
	return used.cpu <= n.capacity.cpu && used.memory <= n.capacity.memory
}

// gpusFor returns the names of the shared GPUs on a node that have room for a pod. For a pod that does not share a GPU, it returns a single
// empty name if the node has enough whole GPUs.
func (s *search) gpusFor(p *pod, n *node) (names []string) {
	if !n.mayHaveAnyDriver && (p.claimsGPUs && !n.hasDRA || p.sharesGPU && n.hasDRA) {
		return nil
	}
	if p.gpuMemory > n.gpuMemory() {
		return nil
	}
	free, shared := n.capacity.gpu, map[string]int64{}
	for _, a := range s.placed {
		switch {
		case a.node != n:
		case !a.pod.sharesGPU:
			free -= a.pod.needs.gpu
		default:
			if shared[a.sharedGPU] == 0 {
				free, names = free-wholeGPU, append(names, a.sharedGPU)
			}
			if shared[a.sharedGPU] += a.pod.needsOn(n).gpu; a.pod.lostHolder && a.node == a.pod.node && a.sharedGPU == a.pod.sharedGPU {
				shared[a.sharedGPU] = wholeGPU
			}
		}
	}
	if !p.sharesGPU {
		if p.needs.gpu > max(0, free) {
			return nil
		}
		return []string{""}
	}
	names = append(names, fmt.Sprint("new-", len(shared)))
	if k := slices.IndexFunc(s.chosenGPUs, func(a assignment) bool { return a.pod == p && a.node == n }); k >= 0 {
		names = []string{s.chosenGPUs[k].sharedGPU}
	}
	return slices.DeleteFunc(names, func(name string) bool {
		return shared[name]+p.needsOn(n).gpu > wholeGPU || shared[name] == 0 && free < wholeGPU
	})
}

// keepsDomains reports whether placing a pod on a node satisfies its own gang's constraints, and keeps it out of the exclusive domains of
// other gangs.
func (s *search) keepsDomains(p *pod, n *node) bool {
	for _, d := range p.role.gang.domains {
		if !d.has(p) || s.ignoresTopology && d.isOfTopology {
			continue
		}
		if !d.isLabeled(n) {
			return false
		}
		for _, a := range s.placed {
			if d.has(a.pod) && !d.isSame(a.node, n) || d.excludes(a.pod) && d.isSame(a.node, n) {
				return false
			}
		}
	}
	for _, a := range s.placed {
		if a.pod.role == nil {
			continue
		}
		for _, d := range a.pod.role.gang.domains {
			if d.has(a.pod) && d.excludes(p) && d.isSame(a.node, n) {
				return false
			}
		}
	}
	return true
}
