package scheduler_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// drawSnapshot draws a small cluster with queues, nodes inside and outside of node groups, reserved nodes, and gangs in
// all states.
func drawSnapshot(t *rapid.T) *snapshot.Snapshot {
	g := &generator{
		T: t, s: &snapshot.Snapshot{Rev: 1, Now: noon, PurchaseLimits: map[string]snapshot.PurchaseLimits{}},
	}
	g.queues()
	g.nodes()
	g.gangs()
	g.openRequests()
	slices.SortFunc(g.s.Gangs, func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	return g.s
}

// generator draws the objects of a snapshot.
type generator struct {
	*rapid.T
	s      *snapshot.Snapshot
	leaves []string
}

func (g *generator) int(label string, from, to int) int {
	return rapid.IntRange(from, to).Draw(g.T, label)
}

func (g *generator) chance(label string, percent int) bool {
	return g.int(label, 1, 100) <= percent
}

func pick[T any](g *generator, label string, from ...T) T {
	return rapid.SampledFrom(from).Draw(g.T, label)
}

func (g *generator) queues() {
	parents := map[string]bool{}
	for k := range g.int("queues", 1, 5) {
		q := &snapshot.Queue{
			Name: fmt.Sprintf("q%d", k), Created: noon.Add(-time.Hour),
			Priority: pick(g, "queue priority", 100, 100, 200),
			Quota: snapshot.ResourceLimit{
				MilliGPU: pick(g, "quota", unlimited, 0, 1000, 2000, 4000), MilliCPU: unlimited, Memory: unlimited,
			},
			Limit: snapshot.ResourceLimit{
				MilliGPU: pick(g, "gpu limit", unlimited, unlimited, 0, 1000, 2000, 4000),
				MilliCPU: pick(g, "cpu limit", unlimited, unlimited, 4000, 16000), Memory: unlimited,
			},
			Weight: snapshot.Resources{MilliGPU: 1000, MilliCPU: 1000, Memory: 1000},
		}
		if k > 0 && g.chance("has parent", 60) {
			q.Parent = fmt.Sprintf("q%d", g.int("parent", 0, k-1))
			parents[q.Parent] = true
		}
		g.s.Queues = append(g.s.Queues, q)
		if g.chance("purchase limits", 70) {
			l := snapshot.PurchaseLimits{MaxNodes: map[string]int{}}
			if g.chance("max gpus", 70) {
				n := int64(g.int("gpus", 0, 6))
				l.MaxGPUs = &n
			}
			if g.chance("max cost", 30) {
				d := snapshot.Dollars(g.int("dollars", 0, 6)) * 1_000_000
				l.MaxHourlyCost = &d
			}
			if g.chance("preemption delay", 20) {
				l.PreemptionDelay = 5 * time.Minute
			}
			g.s.PurchaseLimits[q.Name] = l
		}
	}
	for _, q := range g.s.Queues {
		if !parents[q.Name] {
			g.leaves = append(g.leaves, q.Name)
		}
	}
	if g.chance("cluster limits", 30) {
		g.s.Limits = snapshot.ClusterLimits{
			MaxNodes:      new(g.int("max nodes", 1, 6)),
			MaxHourlyCost: new(snapshot.Dollars(g.int("max cost", 1, 20)) * 1_000_000),
		}
	}
	if g.chance("consolidates", 30) {
		g.s.Limits.MinConsolidationPrice = 400_000
	}
}

func (g *generator) shape() snapshot.Resources {
	return pick(g, "shape",
		snapshot.Resources{MilliCPU: 4000, Memory: 16 << 30, MilliGPU: 1000},
		snapshot.Resources{MilliCPU: 16000, Memory: 64 << 30, MilliGPU: 4000},
		snapshot.Resources{MilliCPU: 8000, Memory: 32 << 30})
}

func (g *generator) class() string { return pick(g, "class", "plain", "plain", "tainted") }

func (g *generator) nodes() {
	for k := range g.int("nodes", 0, 3) {
		g.s.Nodes = append(g.s.Nodes, &snapshot.Node{
			Name: fmt.Sprintf("n%d", k), Class: g.class(), Usable: g.chance("usable", 90),
			Allocatable: g.shape(), MaxPods: pick(g, "max pods", 3, 110),
		})
	}
	for k := range g.int("groups", 0, 3) {
		grp := &snapshot.NodeGroup{
			Name: fmt.Sprintf("g%d", k), Max: g.int("max", 0, 5),
			Price:              snapshot.Dollars(g.int("price", 1, 4)) * 500_000,
			ScaleDownAfterIdle: 5 * time.Minute, ExpectedBootTime: 4 * time.Minute, ProvisionTimeout: 15 * time.Minute,
		}
		grp.Min = g.int("min", 0, min(1, grp.Max))
		shape, class := g.shape(), g.class()
		grp.Template = &snapshot.Node{
			Name: grp.Name + "-template", Group: grp.Name, Class: class, Allocatable: shape, MaxPods: 10,
		}
		if g.chance("backing off", 15) {
			refuseFor(grp, time.Minute)
		}
		for n := range g.int("instances", 0, min(3, grp.Max)) {
			i := snapshot.Instance{
				ID: fmt.Sprintf("i-%s-%d", grp.Name, n), State: snapshot.InstanceRunning,
				Launched: noon.Add(-time.Duration(g.int("age", 0, 20)) * time.Minute),
			}
			if g.chance("has node", 85) {
				i.Node = fmt.Sprintf("%s-%d", grp.Name, n)
				node := &snapshot.Node{
					Name: i.Node, Group: grp.Name, InstanceID: i.ID, Class: class, Allocatable: shape, MaxPods: 10,
					Usable: g.chance("usable", 80), Cordoned: false,
				}
				if g.chance("less memory than the template", 15) {
					node.Allocatable.Memory /= 4
				}
				if node.Usable {
					node.IdleSince = noon.Add(-time.Duration(g.int("idle", 0, 10)) * time.Minute)
				}
				g.s.Nodes = append(g.s.Nodes, node)
			} else if g.chance("terminating", 20) {
				i.State = snapshot.InstanceTerminating
			}
			grp.Instances = append(grp.Instances, i)
		}
		g.s.NodeGroups = append(g.s.NodeGroups, grp)
	}
	slices.SortFunc(g.s.Nodes, func(a, b *snapshot.Node) int { return strings.Compare(a.Name, b.Name) })
}

func (g *generator) gangs() {
	for k := range g.int("gangs", 0, 6) {
		name := fmt.Sprintf("w%d", k)
		gang := &snapshot.Gang{
			ID:   snapshot.GangID("ml/RayCluster/" + name + "/" + name),
			Kind: "RayCluster", Namespace: "ml", Name: name, UID: name,
			Created: noon.Add(-time.Duration(g.int("age", 1, 60)) * time.Minute),
			Queue:   pick(g, "queue", g.leaves...), Priority: pick[int32](g, "priority", 50, 50, 75, 125),
		}
		gang.NonPreemptible = gang.Priority >= 100
		if g.chance("wrong queue", 5) {
			gang.Queue = pick(g, "name of the wrong queue", "", "nowhere", "q0")
		}
		if g.chance("expected end", 30) {
			gang.ExpectedEnd = noon.Add(time.Duration(g.int("ends in", -10, 90)) * time.Minute)
		}
		if g.chance("expected runtime", 30) {
			gang.ExpectedRuntime = time.Duration(g.int("minutes", 1, 90)) * time.Minute
		}
		gang.Suspended = g.chance("suspended", 5)
		class := pick(g, "pod class", "intolerant", "tolerant")
		head := snapshot.Resources{MilliCPU: 1000, Memory: 2 << 30}
		worker := pick(g, "worker", snapshot.Resources{MilliCPU: 1000, Memory: 8 << 30, MilliGPU: 1000},
			snapshot.Resources{MilliCPU: 2000, Memory: 4 << 30, MilliGPU: 2000},
			snapshot.Resources{MilliCPU: 2000, Memory: 4 << 30},
			snapshot.Resources{MilliCPU: 1000, Memory: 4 << 30, MilliGPU: 500},
			snapshot.Resources{MilliCPU: 1000, Memory: 4 << 30, MilliGPU: 600})
		want := g.int("workers", 0, 4)
		minimum := g.int("minimum", 0, want)
		gang.Groups = []snapshot.Subgroup{
			{Name: "head", Min: 1, Desired: 1, Request: head},
			{Name: "w", Min: minimum, Desired: want, Request: worker},
		}
		gang.PodSetHash = fmt.Sprintf("%v/%d/%s", worker, minimum, class)
		gang.Members = append(gang.Members, &snapshot.Pod{Group: "head", Request: head})
		for range want {
			gang.Members = append(gang.Members, &snapshot.Pod{Group: "w", Request: worker})
		}
		if want > 0 && g.chance("without head", 30) {
			gang.Groups, gang.Members = gang.Groups[1:], gang.Members[1:]
			gang.PodSetHash += "/headless"
		}
		if g.chance("missing pod", 10) {
			gang.Members = gang.Members[:len(gang.Members)-1]
		}
		for n, p := range gang.Members {
			p.UID = fmt.Sprintf("%s-%d", name, n)
			p.Namespace = "ml"
			p.Name = fmt.Sprintf("%s-%d", name, n)
			p.Gang = gang.ID
			p.Class = class
			p.Sharing.Count = sharedBy(p.Request)
		}
		if g.chance("running", 40) {
			g.start(gang)
		}
		if g.chance("resizable", 50) {
			g.workers(gang, class)
		}
		if g.chance("finished", 15) {
			gang.End, gang.ExpectedEnd = &snapshot.End{State: "Failed"}, time.Time{}
		}
		if g.chance("irreplaceable", 20) {
			for _, p := range gang.Members {
				p.Irreplaceable = true
			}
		}
		g.s.Gangs = append(g.s.Gangs, gang)
	}
}

// workers makes a gang a RayCluster with a resizable worker group. Some are suspended and have no pods.
func (g *generator) workers(gang *snapshot.Gang, class string) {
	gang.Ray.ReplicasOwner = pick(g, "replicas owner", snapshot.ReplicasOwnerCapmgr,
		snapshot.ReplicasOwnerCapmgr, snapshot.ReplicasOwnerRay)
	gang.Ray.Cluster = snapshot.ObjectRef{Kind: "RayCluster", Namespace: "ml", Name: gang.Name, UID: gang.UID}
	if g.chance("may be suspended", 50) {
		gang.Ray.Suspendable = gang.Ray.Cluster
	}
	gang.Ray.Opportunistic = g.chance("opportunistic", 30)
	gang.Ray.NeedsAllPodsToStart = g.chance("starting", 20)
	for k := range gang.Groups {
		grp := &gang.Groups[k]
		grp.Template = &snapshot.Pod{
			Namespace: "ml", Gang: gang.ID, Group: grp.Name, Request: grp.Request,
			Class: class, Sharing: snapshot.GPUSharing{Count: sharedBy(grp.Request)},
		}
		if grp.Name == "w" {
			most := grp.Desired + g.int("more replicas", 0, 3)
			grp.Workers = &snapshot.WorkerGroup{
				Hosts: 1, Replicas: grp.Desired, MinReplicas: grp.Min, MaxReplicas: most,
				UserMaxReplicas: most, DesiredReplicas: g.int("desired replicas", grp.Min, most),
			}
			if g.chance("workers are being created", 25) && most > grp.Desired {
				w := grp.Workers
				w.Replicas, w.Missing, w.Withheld = most, most-grp.Desired, g.chance("withheld", 30)
				w.MissingSince = noon.Add(-time.Duration(g.int("missing for", 0, 90)) * time.Second)
			}
			if n := grp.Desired + g.int("Ray demand", 0, 3); gang.Ray.Opportunistic && g.chance("has Ray demand", 50) {
				grp.Workers.RayDemand = &n
				if n > grp.Desired+1 {
					grp.Workers.DemandBatches = []int{2}
				}
			}
		}
	}
	if gang.Ray.Suspendable.UID != "" && g.chance("suspended by capmgr", 20) {
		for _, n := range g.s.Nodes {
			n.Pods = slices.DeleteFunc(n.Pods, func(p *snapshot.Pod) bool { return p.Gang == gang.ID })
		}
		gang.Members, gang.Suspended, gang.Ray.SuspendedByCapmgr = nil, true, true
	}
}

// start binds the pods of a gang by first fit. Some stay pending.
func (g *generator) start(gang *snapshot.Gang) {
	protected := g.chance("disruption budget", 15)
	for _, p := range gang.Members {
		if g.chance("pending pod", 10) {
			continue
		}
		for _, n := range g.s.Nodes {
			if !n.Usable || !p.Request.FitsIn(n.Free()) || n.FreePods() <= 0 ||
				(taintFitter{}).FitsClass(p, n) != "" || !takeGPUs(n, p) {
				continue
			}
			p.Node, p.Started = n.Name, noon.Add(-time.Duration(g.int("expected runtime", 0, 30))*time.Minute)
			p.Terminating = g.chance("terminating", 5)
			if protected {
				p.EvictionBlocked = true
			}
			n.Pods, n.IdleSince = append(n.Pods, p), time.Time{}
			break
		}
	}
}

// requests reserves unused instances for gangs, some of which were deleted.
func (g *generator) openRequests() {
	reserved := map[string]bool{}
	for k, gang := range g.s.Gangs {
		if len(g.s.NodeGroups) == 0 || !g.chance("reserved nodes", 40) {
			continue
		}
		grp := pick(g, "node group", g.s.NodeGroups...)
		b := &snapshot.CapacityRequest{
			Gang: gang.ID, Namespace: "ml", Request: fmt.Sprintf("r%d", k), Attempt: 1,
			Created: noon.Add(-time.Duration(g.int("purchase age", 0, 20)) * time.Minute),
		}
		gang.PurchaseAttempts = 1
		if g.chance("deleted gang", 10) {
			b.Gang += "-gone"
		}
		part := snapshot.RequestedNodes{Group: grp.Name}
		for _, i := range grp.Instances {
			n := g.s.Node(i.Node)
			if !reserved[i.ID] && (n == nil || len(n.Pods) == 0) && g.chance("reserved instance", 60) {
				reserved[i.ID] = true
				part.Instances = append(part.Instances, i.ID)
			}
		}
		part.Count = len(part.Instances)
		if part.Count == 0 || part.Count+len(grp.Instances) < grp.Max && g.chance("not launched", 30) {
			part.Count++
		}
		b.Nodes = []snapshot.RequestedNodes{part}
		g.s.CapacityRequests = append(g.s.CapacityRequests, b)
	}
}

// taintFitter is a Fitter with one taint: pods of class "intolerant" do not run on nodes of class "tainted".
type taintFitter struct{}

func (t taintFitter) Fits(p *snapshot.Pod, n *snapshot.Node, _ []snapshot.PlannedChange, _ bool) (string, error) {
	return t.FitsClass(p, n), nil
}

func (taintFitter) FitsClass(p *snapshot.Pod, n *snapshot.Node) string {
	if p.Class == "intolerant" && n.Class == "tainted" {
		return "taint team=ml is not tolerated"
	}
	return ""
}

// randomCluster returns a small cluster with all kinds of objects.
func randomCluster(r *rand.Rand) *snapshot.Snapshot {
	s := &snapshot.Snapshot{Rev: 1, Now: noon, PurchaseLimits: map[string]snapshot.PurchaseLimits{}}
	noLimit := snapshot.ResourceLimit{MilliGPU: unlimited, MilliCPU: unlimited, Memory: unlimited}
	var leaves []string
	for d := range 1 + r.IntN(3) {
		dept := fmt.Sprintf("d%d", d)
		s.Queues = append(s.Queues, &snapshot.Queue{
			Name: dept, Quota: snapshot.ResourceLimit{
				MilliGPU: int64(r.IntN(16)) * 1000, MilliCPU: unlimited, Memory: unlimited,
			},
			Limit: noLimit, Weight: snapshot.Resources{MilliGPU: 1000, MilliCPU: 1000, Memory: 1000}, Priority: 100,
		})
		for l := range 1 + r.IntN(3) {
			q := &snapshot.Queue{
				Name: fmt.Sprintf("%s-%d", dept, l), Parent: dept, Priority: 100 - r.IntN(2), Limit: noLimit,
				Quota: snapshot.ResourceLimit{
					MilliGPU: int64(r.IntN(8)) * 1000, MilliCPU: unlimited, Memory: unlimited,
				}, Weight: snapshot.Resources{MilliGPU: 1000, MilliCPU: 1000, Memory: 1000},
			}
			if r.IntN(4) == 0 {
				q.Limit.MilliGPU = int64(r.IntN(12)) * 1000
			}
			if r.IntN(4) == 0 {
				q.ReclaimMinRuntime = new(time.Duration)
				*q.ReclaimMinRuntime = time.Duration(r.IntN(4)) * time.Hour
			}
			if r.IntN(2) == 0 {
				s.PurchaseLimits[q.Name] = snapshot.PurchaseLimits{
					PreemptionDelay: time.Duration(r.IntN(3)) * 3 * time.Minute,
				}
			}
			s.Queues = append(s.Queues, q)
			leaves = append(leaves, q.Name)
		}
	}
	slices.SortFunc(s.Queues, func(a, b *snapshot.Queue) int { return cmp.Compare(a.Name, b.Name) })
	shape := func(class string) snapshot.Node {
		gpus := int64(r.IntN(5))
		return snapshot.Node{
			Class: class, Usable: true,
			Allocatable: snapshot.Resources{MilliGPU: gpus * 1000, MilliCPU: 16000, Memory: 64 << 30}, MaxPods: 6,
		}
	}
	kinds := []snapshot.Node{shape("x"), shape("y"), shape("")}
	for i := range 1 + r.IntN(10) {
		n := kinds[r.IntN(3)]
		n.Name = fmt.Sprintf("n%02d", i)
		s.Nodes = append(s.Nodes, &n)
	}
	if r.IntN(2) == 0 {
		t := kinds[r.IntN(2)]
		t.Name = "template"
		g := &snapshot.NodeGroup{
			Name: "g", Max: r.IntN(6), Price: 1e6, ExpectedBootTime: 4 * time.Minute,
			ProvisionTimeout: 15 * time.Minute, Template: &t,
		}
		for i := range r.IntN(3) {
			g.Instances = append(g.Instances, snapshot.Instance{
				ID: fmt.Sprint("i", i), State: snapshot.InstancePending, Launched: noon.Add(-time.Minute),
			})
		}
		g.Max = max(g.Max, len(g.Instances))
		s.NodeGroups = append(s.NodeGroups, g)
	}
	for i := range 1 + r.IntN(24) {
		s.Gangs = append(s.Gangs, randomGang(r, s, i, leaves[r.IntN(len(leaves))]))
	}
	slices.SortFunc(s.Gangs, func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	if g := s.Gangs[0]; len(s.NodeGroups) > 0 && len(s.NodeGroups[0].Instances) > 0 {
		s.CapacityRequests = append(s.CapacityRequests, &snapshot.CapacityRequest{
			Gang: g.ID, Request: "r", Created: noon.Add(-time.Minute),
			Nodes: []snapshot.RequestedNodes{{Group: "g", Count: 1, Instances: []string{"i0"}}},
		})
	}
	return s
}

// randomGang returns a gang. Some of its pods run on nodes of the snapshot.
func randomGang(r *rand.Rand, s *snapshot.Snapshot, i int, queue string) *snapshot.Gang {
	name := fmt.Sprintf("g%02d", i)
	request := snapshot.Resources{
		MilliGPU: []int64{0, 500, 600, 1000, 2000}[r.IntN(5)],
		MilliCPU: int64(1+r.IntN(6)) * 1000, Memory: int64(r.IntN(4)) * 8 << 30,
	}
	class := []string{"a", "b", ""}[r.IntN(3)]
	minimum := 1 + r.IntN(4)
	g := &snapshot.Gang{
		ID: snapshot.GangID("ns/Job/" + name + "/" + name), Kind: "Job",
		Namespace: "ns", Name: name, UID: name, Queue: queue,
		Created: noon.Add(-time.Duration(i) * time.Hour), Priority: int32(50 + 50*r.IntN(2)),
		PodSetHash: fmt.Sprint(class, request, minimum),
		Groups:     []snapshot.Subgroup{{Name: "w", Min: minimum, Desired: minimum, Request: request}},
	}
	g.NonPreemptible = g.Priority >= 100 && r.IntN(2) == 0
	if r.IntN(3) == 0 {
		g.ExpectedEnd = noon.Add(time.Duration(r.IntN(90)) * time.Minute)
	}
	if r.IntN(3) == 0 {
		g.ExpectedRuntime = time.Duration(1+r.IntN(90)) * time.Minute
	}
	perNode := r.IntN(4) == 0
	running, evictionBlocked := r.IntN(2) == 0, false
	if r.IntN(4) == 0 {
		evictionBlocked = true
	}
	for k := range minimum + r.IntN(3) {
		p := &snapshot.Pod{
			UID: fmt.Sprintf("%s-%d", name, k), Namespace: "ns",
			Name: fmt.Sprintf("%s-%d", name, k), Gang: g.ID, Group: "w",
			Request: request, Class: class, NeedsPerNodeCheck: perNode,
			Created: g.Created, Sharing: snapshot.GPUSharing{Count: sharedBy(request)},
		}
		if running && r.IntN(8) > 0 {
			if n := s.Nodes[r.IntN(len(s.Nodes))]; request.FitsIn(n.Free()) && n.FreePods() > 0 && takeGPUs(n, p) {
				p.EvictionBlocked = evictionBlocked
				p.Node, p.Started = n.Name, noon.Add(-time.Duration(r.IntN(5))*time.Hour)
				p.Terminating = r.IntN(10) == 0
				n.Pods = append(n.Pods, p)
				slices.SortFunc(n.Pods, func(a, b *snapshot.Pod) int { return strings.Compare(a.UID, b.UID) })
			}
		}
		g.Members = append(g.Members, p)
	}
	return g
}

// classFitter is a Fitter that refuses pods of class "b" on nodes of class "x". Pods that need a check per node have
// anti-affinity to their class, and for them it counts resources as kube-scheduler's plugins do.
type classFitter struct{}

func (f classFitter) Fits(
	p *snapshot.Pod, n *snapshot.Node, changes []snapshot.PlannedChange, soon bool,
) (string, error) {
	if reason := f.FitsClass(p, n); reason != "" {
		return reason, nil
	}
	there := map[*snapshot.Pod]bool{}
	for _, o := range n.Pods {
		there[o] = !soon || !o.Terminating
	}
	for _, c := range changes {
		switch {
		case c.Node != nil && c.Node.Name == n.Name:
			there[c.Pod] = true
		case soon || c.Pod.Node == "":
			there[c.Pod] = false
		}
	}
	free := n.Allocatable
	for o, is := range there {
		if !is || o == p {
			continue
		}
		free = free.Sub(o.Request)
		if o.Class == p.Class && (o.NeedsPerNodeCheck || p.NeedsPerNodeCheck) {
			return "has a pod of the same class", nil
		}
	}
	if p.NeedsPerNodeCheck && !p.Request.FitsIn(free) {
		return "not enough resources", nil
	}
	return "", nil
}

func (classFitter) FitsClass(p *snapshot.Pod, n *snapshot.Node) string {
	if p.Class == "b" && n.Class == "x" {
		return "does not accept the class"
	}
	return ""
}

// randomChanges moves the clock and applies up to two random changes to a snapshot.
func randomChanges(r *rand.Rand, s *snapshot.Snapshot) *snapshot.Snapshot {
	s.Rev++
	s.Now = s.Now.Add(time.Duration(r.IntN(3)) * time.Minute)
	for range r.IntN(3) {
		switch r.IntN(7) {
		case 0: // all terminating pods are gone
			for _, g := range s.Gangs {
				g.Members = slices.DeleteFunc(g.Members, func(p *snapshot.Pod) bool { return p.Terminating })
			}
			for _, n := range s.Nodes {
				n.Pods = slices.DeleteFunc(n.Pods, func(p *snapshot.Pod) bool { return p.Terminating })
			}
		case 1: // a gang finishes
			if len(s.Gangs) > 0 {
				finished := s.Gangs[r.IntN(len(s.Gangs))].ID
				s.Gangs = slices.DeleteFunc(s.Gangs, func(g *snapshot.Gang) bool { return g.ID == finished })
				for _, n := range s.Nodes {
					n.Pods = slices.DeleteFunc(n.Pods, func(p *snapshot.Pod) bool { return p.Gang == finished })
				}
			}
		case 2: // a node is removed or becomes unusable
			if len(s.Nodes) > 0 {
				k := r.IntN(len(s.Nodes))
				if n := s.Nodes[k]; r.IntN(2) == 0 {
					n.Usable = !n.Usable
				} else if n.Group == "" {
					s.Nodes = slices.Delete(s.Nodes, k, k+1)
				}
			}
		case 3: // a gang moves to another queue or is suspended
			if len(s.Gangs) > 0 {
				g := s.Gangs[r.IntN(len(s.Gangs))]
				if r.IntN(2) == 0 {
					g.Queue = s.Queues[r.IntN(len(s.Queues))].Name
				} else {
					g.Suspended = !g.Suspended
				}
			}
		case 4: // the quota of a queue changes
			if r.IntN(4) == 0 {
				k := r.IntN(len(s.Queues))
				q := *s.Queues[k]
				q.Quota.MilliGPU = int64(r.IntN(8)) * 1000
				s.Queues = slices.Clone(s.Queues)
				s.Queues[k] = &q
			}
		case 5: // a gang is created
			if len(s.Nodes) > 0 {
				//nolint:gosec // small
				g := randomGang(r, &snapshot.Snapshot{Nodes: s.Nodes}, 100+int(s.Rev),
					s.Queues[r.IntN(len(s.Queues))].Name)
				if !slices.ContainsFunc(s.Gangs, func(o *snapshot.Gang) bool { return o.ID == g.ID }) {
					s.Gangs = append(s.Gangs, g)
					slices.SortFunc(s.Gangs, func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
				}
			}
		case 6: // booting instances become nodes
			for _, g := range s.NodeGroups {
				for k, i := range g.Instances {
					if i.Node == "" && g.Template != nil && i.State != snapshot.InstanceTerminating {
						n := *g.Template
						n.Name, n.InstanceID, n.Group, n.Usable, n.IdleSince = "node-"+i.ID, i.ID, g.Name, true, s.Now
						g.Instances[k].Node, g.Instances[k].State = n.Name, snapshot.InstanceRunning
						s.Nodes = append(s.Nodes, &n)
					}
				}
			}
			slices.SortFunc(s.Nodes, func(a, b *snapshot.Node) int { return cmp.Compare(a.Name, b.Name) })
		}
	}
	return s
}

// reuseUnchanged replaces the gangs and nodes of a snapshot that equal those of the previous one, as the cache does.
func reuseUnchanged(previous, s *snapshot.Snapshot) *snapshot.Snapshot {
	pods := map[string]*snapshot.Pod{}
	for _, g := range previous.Gangs {
		for _, p := range g.Members {
			pods[p.UID] = p
		}
	}
	reuse := func(list []*snapshot.Pod) { // so that most of the comparisons below are of pointers
		for k, p := range list {
			if old := pods[p.UID]; old != nil && reflect.DeepEqual(old, p) {
				list[k] = old
			}
		}
	}
	for _, g := range s.Gangs {
		reuse(g.Members)
	}
	for _, n := range s.Nodes {
		reuse(n.Pods)
	}
	for k, g := range s.Gangs {
		if old := previous.Gang(g.ID); old != nil && reflect.DeepEqual(old, g) {
			s.Gangs[k] = old
		}
	}
	for k, n := range s.Nodes {
		if old := previous.Node(n.Name); old != nil && reflect.DeepEqual(old, n) {
			s.Nodes[k] = old
		}
	}
	return s
}
