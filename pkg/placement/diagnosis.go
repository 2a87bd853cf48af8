package placement

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Diagnosis explains why a pod fits no node.
type Diagnosis struct {
	Pod *snapshot.Pod
	// Obstacles has one entry for each reason. The nodes that come closest to fitting are listed first.
	Obstacles []Obstacle

	// Version is the version of the model at which Explain made the diagnosis.
	Version uint64
	// Placed is the number of the gang's pods that got a node before this pod.
	Placed int

	// Domain is set only if a required topology level is the sole obstacle.
	Domain *DomainShortage
}

// Obstacle is one reason why a pod does not fit some nodes.
type Obstacle struct {
	Kind ObstacleKind
	// Resource is the resource that is lacking, for the kinds Full and TooSmall.
	Resource snapshot.Dimension
	// Rule is set if one of the model's own rules is in the way.
	Rule Rule
	// Text is the reason given by a predicate, by the kubelet or by the node's state. For the kind Reserved, it names the gang.
	Text string
	// Nodes is the number of nodes that have this obstacle.
	Nodes int
	// Nearest names one of these nodes. For Full and TooSmall, it is the node that has the most of the resource.
	Nearest string
	// Most is the amount of the resource on Nearest: the free amount for Full, and the allocatable amount for TooSmall.
	Most int64
	// Until is the time at which the obstacle ends by itself, or zero if that is unknown.
	Until time.Time
}

// ObstacleKind classifies obstacles. The lower the value, the closer a node comes to fitting.
type ObstacleKind int

// These are the kinds of obstacles.
const (
	RejectedByKubelet ObstacleKind = iota // The node has capacity, but its kubelet recently refused such a pod.
	Reserved                              // The node has capacity, but it is reserved for another gang.
	Full                                  // Other pods use the resources that the pod needs.
	Unusable                              // The node is cordoned, not ready or still starting.
	Mismatch                              // A constraint such as a taint, a node selector or an affinity excludes the node.
	TooSmall                              // The node would be too small even if it were empty.
	WithoutGPUs                           // The node has no GPUs.
)

// transient is how long a node may be not ready before a status mentions it.
const transient = 30 * time.Second

type diagnosisKey struct {
	version uint64
	pod     *snapshot.Pod // It is nil if the class and the request fully describe the pod.
	class   string
	request snapshot.Resources
	upTo    Availability
	domains [3]string       // These are the zone, the instance type and the GPU model that the search is confined to.
	gang    snapshot.GangID // It is empty unless the result may depend on the gang.
}

// Diagnose explains why a pod for which the search found no node fits nowhere. Results are cached for each version of the model.
func (m *Model) Diagnose(p *snapshot.Pod, s Search) (d *Diagnosis, err error) {
	key := m.diagnosisKeyOf(p, &s)
	if known := m.diagnoses[key]; known != nil {
		return &Diagnosis{Pod: p, Obstacles: known.Obstacles}, nil
	}
	d = &Diagnosis{Pod: p}
	err = m.eachObstacle(p, &s, func(o Obstacle, _, _ int64) {
		k := slices.IndexFunc(d.Obstacles, func(have Obstacle) bool {
			return have.Kind == o.Kind && have.Resource == o.Resource && have.Text == o.Text && have.Rule == o.Rule
		})
		if k < 0 {
			d.Obstacles = append(d.Obstacles, o)
			return
		}
		have := &d.Obstacles[k]
		if o.Most > have.Most || (o.Most == have.Most && o.Nearest < have.Nearest) {
			have.Nearest, have.Most, have.Until = o.Nearest, o.Most, o.Until
		}
		have.Nodes += o.Nodes
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(d.Obstacles, compareObstacles)
	m.diagnoses[key] = d
	return d, nil
}

func (m *Model) diagnosisKeyOf(p *snapshot.Pod, s *Search) diagnosisKey {
	key := diagnosisKey{
		version: m.version,
		class:   p.Class,
		request: p.Request,
		upTo:    s.UpTo,
	}
	for _, r := range s.regions {
		switch r.constraint {
		case snapshot.OneZone:
			key.domains[0] = "=" + r.keys[0]
		case snapshot.OneInstanceType:
			key.domains[1] = "=" + r.keys[0]
		}
		if r.depth > 0 && r.constraint.IsOneModel && r.constraint.Covers(p) {
			key.domains[2] = "=" + r.keys[0]
		}
	}
	if p.Class == "" || p.NeedsPerNodeCheck || m.IsAvoided(p) {
		key.pod = p
	}
	if m.DependsOnGang() && s.Gang != nil {
		key.gang = s.Gang.ID
	}
	return key
}

func compareObstacles(a, b Obstacle) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(b.Nodes, a.Nodes),
		cmp.Compare(a.Resource, b.Resource), strings.Compare(a.Text, b.Text), a.Rule.compare(b.Rule))
}

// eachObstacle finds the obstacle for a pod on every node that exists, and passes it to add. One call may stand for several nodes. The
// obstacle then has their number and the first of their names. The other arguments are the free and the total GPUs of each of these
// nodes, in thousandths.
//
// Within a bucket, nodes that have too few free GPUs are examined only once for each amount of free GPUs, because thousands of
// different pods may be waiting while all nodes are full.
func (m *Model) eachObstacle(p *snapshot.Pod, s *Search, add func(o Obstacle, freeGPUs, gpus int64)) error {
	var mismatches []string
	for _, b := range m.sorted {
		if b.availability != Free {
			continue
		}
		mismatch, checked := "", false
		for k := 0; k < b.nodes.Len(); {
			n, nodes, name := b.representative(p, k)
			if !checked && p.Request.Memory <= n.Allocatable.Memory {
				mismatch, checked = m.fit.FitsClass(p, n.Node), true
			}
			o, err := m.obstacle(p, n, s, mismatch)
			if err != nil {
				return err
			}
			if o.Kind == Mismatch && o.Text != "" && !slices.Contains(mismatches, o.Text) {
				mismatches = append(mismatches, o.Text)
			}
			o.Nodes, o.Nearest = nodes, name
			add(o, max(0, n.free.MilliGPU), n.Allocatable.MilliGPU)
			k += nodes
		}
	}
	for _, n := range m.unusable {
		o := unusable(p, n)
		if mismatch := m.fit.FitsClass(p, n); o.Kind == Unusable && slices.Contains(mismatches, mismatch) {
			o = Obstacle{Kind: Mismatch, Text: mismatch} // The pod would not fit even if the node were usable.
		}
		o.Nodes, o.Nearest = 1, n.Name
		add(o, 0, n.Allocatable.MilliGPU)
	}
	return nil
}

// representative finds consecutive nodes of a bucket, starting at index k, that have the same obstacle for a pod. It returns one node
// to examine in place of all of them, their number, and the name to report for them.
func (b *bucket) representative(p *snapshot.Pod, k int) (n *Node, nodes int, name string) {
	n = b.nodes.At(k)
	if request := p.RequestOn(n.Node); request.MilliGPU > max(0, n.free.MilliGPU) {
		switch run := b.runAt(k); {
		case request.Memory <= run.leastMemory || request.MilliGPU > b.milliGPU:
			return n, run.nodes, run.firstName
		case request.Memory > run.largest.Allocatable.Memory:
			return run.largest, run.nodes, run.largest.Name
		}
	}
	return n, 1, n.Name
}

// obstacle returns why a pod cannot be placed on a usable node. The argument mismatch says why the pod fits no node of this class, and
// is empty if it may fit. If the node is full, no other predicates are checked.
func (m *Model) obstacle(p *snapshot.Pod, n *Node, s *Search, mismatch string) (Obstacle, error) {
	m.Evaluated++
	request := p.RequestOn(n.Node)
	short, tooSmall := request.ShortOf(n.free), request.ShortOf(n.Allocatable)
	outside := m.excluding(p, n, s)
	switch {
	case request.MilliGPU > 0 && n.Allocatable.MilliGPU == 0:
		return Obstacle{Kind: WithoutGPUs}, nil
	case tooSmall != snapshot.NumDimensions:
		return Obstacle{Kind: TooSmall, Resource: tooSmall, Most: tooSmall.Of(n.Allocatable)}, nil
	case outside != nil && outside.constraint == snapshot.OneInstanceType:
		return Obstacle{Kind: Mismatch, Rule: Rule{Kind: OtherInstanceType}}, nil
	case outside != nil && outside.constraint.IsOneModel:
		return Obstacle{Kind: Mismatch, Rule: Rule{Kind: OtherModel, Model: outside.keys[0]}}, nil
	case outside != nil:
		return Obstacle{Kind: Mismatch, Rule: Rule{Kind: OtherZone, Zone: outside.keys[0]}}, nil
	case short != snapshot.NumDimensions && mismatch != "":
		return Obstacle{Kind: Mismatch, Text: mismatch}, nil
	case short != snapshot.NumDimensions:
		return Obstacle{Kind: Full, Resource: short, Most: max(0, short.Of(n.free))}, nil
	}
	if !n.hasGPUs(p, request.MilliGPU, false) {
		return Obstacle{Kind: Full, Resource: snapshot.NumDimensions, Rule: n.gpuShortage(p, request)}, nil
	}
	if r := n.RejectionOf(p.Class); r != nil {
		return Obstacle{Kind: RejectedByKubelet, Text: r.Reason, Until: r.Until}, nil
	}
	reason, err := m.ask(p, n.Node, false)
	switch {
	case err != nil:
		return Obstacle{}, err
	case reason != "":
		return Obstacle{Kind: Mismatch, Text: reason}, nil
	case !n.suffices(p, request, false):
		return Obstacle{Kind: Full, Resource: snapshot.NumDimensions, Rule: Rule{Kind: TooManyPods}}, nil
	case !n.DrainAt.IsZero() && m.outlasts(p, n):
		drainAt := n.DrainAt.UTC().Truncate(time.Minute) // Statuses print the time in whole minutes.
		return Obstacle{Kind: Mismatch, Rule: Rule{Kind: Outlasts, DrainAt: drainAt}}, nil
	case m.ModelRefusal(s.Gang, p, n.Node) != "":
		return Obstacle{Kind: Full, Resource: snapshot.NumDimensions, Text: m.ModelRefusal(s.Gang, p, n.Node)}, nil
	case m.isWithheld(p, n, s):
		return Obstacle{Kind: Full, Resource: snapshot.NumDimensions, Rule: Rule{Kind: Withheld}}, nil
	case n.Reservation != nil:
		return Obstacle{Kind: Reserved, Text: n.Reservation.Gang.Ref().String(), Until: n.Reservation.Start}, nil
	}
	return Obstacle{Kind: Mismatch, Rule: Rule{Kind: OnlySearch}}, nil
}

// unusable returns why a pod cannot be placed on a node that currently accepts no pods.
func unusable(p *snapshot.Pod, n *snapshot.Node) Obstacle {
	if p.Request.MilliGPU > 0 && n.Allocatable.MilliGPU == 0 && n.Group == "" {
		return Obstacle{Kind: WithoutGPUs}
	}
	if d := p.RequestOn(n).ShortOf(n.Allocatable); d != snapshot.NumDimensions && n.Group == "" {
		return Obstacle{Kind: TooSmall, Resource: d, Most: d.Of(n.Allocatable)}
	}
	o := Obstacle{Kind: Unusable, Text: n.UnusableReason}
	if o.Text == "" {
		o.Rule.Kind = Draining
	}
	if !n.NotReadySince.IsZero() {
		o.Until = n.NotReadySince.Add(transient)
	}
	return o
}
