package scheduler_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// clone copies a snapshot. Nodes and gangs of the copy share its pods.
func clone(s *snapshot.Snapshot) *snapshot.Snapshot {
	out := *s
	out.WarmPurchaseAttempts = map[string]int32{}
	maps.Copy(out.WarmPurchaseAttempts, s.WarmPurchaseAttempts)
	pods := map[*snapshot.Pod]*snapshot.Pod{}
	copyPods := func(in []*snapshot.Pod) []*snapshot.Pod {
		var all []*snapshot.Pod
		for _, p := range in {
			if pods[p] == nil {
				c := *p
				pods[p] = &c
			}
			all = append(all, pods[p])
		}
		return all
	}
	out.Nodes, out.Gangs, out.NodeGroups, out.CapacityRequests = nil, nil, nil, nil
	for _, n := range s.Nodes {
		c := *n
		c.Pods = copyPods(n.Pods)
		out.Nodes = append(out.Nodes, &c)
	}
	for _, g := range s.Gangs {
		c := *g
		c.Members = copyPods(g.Members)
		c.Groups = slices.Clone(g.Groups)
		for k := range c.Groups {
			if w := c.Groups[k].Workers; w != nil {
				workers := *w
				c.Groups[k].Workers = &workers
			}
		}
		out.Gangs = append(out.Gangs, &c)
	}
	for _, g := range s.NodeGroups {
		c := *g
		c.Instances, c.FailedPodSets = slices.Clone(g.Instances), slices.Clone(g.FailedPodSets)
		out.NodeGroups = append(out.NodeGroups, &c)
	}
	for _, b := range s.CapacityRequests {
		c := *b
		c.Nodes = slices.Clone(b.Nodes)
		out.CapacityRequests = append(out.CapacityRequests, &c)
	}
	return &out
}

// apply returns the snapshot right after a plan was applied: evicted pods terminate, and purchased nodes boot.
func apply(s *snapshot.Snapshot, p *plan.Plan) *snapshot.Snapshot {
	out := clone(s)
	out.Rev++
	gangs := map[string]*snapshot.Gang{}
	pods := map[string]*snapshot.Pod{}
	for _, g := range out.Gangs {
		gangs[g.UID] = g
		for _, m := range g.Members {
			pods[m.UID] = m
		}
	}
	for _, step := range p.ReportedSteps() {
		switch st := step.(type) {
		case plan.CreateCapacityRequest:
			createRequest(out, st)
			if g := gangs[st.Gang.UID]; g != nil {
				g.PurchaseAttempts = st.Attempt
			} else {
				out.WarmPurchaseAttempts[st.Gang.UID] = st.Attempt
			}
		case plan.LaunchNodes:
			launch(out, st)
		case plan.UpdateCapacityRequest:
			updateRequest(out, st, gangs)
		case plan.Evict:
			for _, ref := range st.Pods {
				pods[ref.UID].Terminating = true
			}
			if g := gangs[st.Beneficiary.UID]; g != nil {
				g.VictimsEvictedAt = out.Now
			}
		case plan.Bind:
			if g := gangs[st.Gang.UID]; g != nil && !p.EvictsFor(st.Gang) {
				g.VictimsEvictedAt = time.Time{}
			}
			for _, a := range st.Assignments {
				n := out.Node(a.Node)
				pods[a.UID].Node, pods[a.UID].Started, pods[a.UID].Sharing.Groups = a.Node, out.Now, a.GPUGroups
				n.Pods, n.IdleSince = append(n.Pods, pods[a.UID]), time.Time{}
			}
		case plan.Suspend:
			suspend(gangs[st.Gang.UID])
			if g := gangs[st.Beneficiary.UID]; g != nil {
				g.VictimsEvictedAt = out.Now
			}
		case plan.Resume:
			resume(out, gangs[st.Gang.UID])
		case plan.ResizeWorkerGroup:
			resize(out, st, gangs)
		case plan.SetMaxReplicas:
			g := gangs[st.Gang.UID]
			w := g.Groups[slices.IndexFunc(g.Groups, func(grp snapshot.Subgroup) bool {
				return grp.Name == st.Name
			})].Workers
			w.MaxReplicas, w.ScaleGate = st.To, st.ScaleGate
			switch {
			case st.To > st.From:
				w.LastScaleUp = out.Now
			case st.To < st.From:
				w.LastScaleDown = out.Now
			}
		case plan.TerminateNode:
			g := out.NodeGroup(st.Group)
			g.Instances = slices.DeleteFunc(g.Instances, func(i snapshot.Instance) bool { return i.ID == st.Instance })
			out.Nodes = slices.DeleteFunc(out.Nodes, func(n *snapshot.Node) bool { return n.InstanceID == st.Instance })
		}
	}
	return out
}

// suspend deletes the pods of a gang as KubeRay does. Running pods terminate.
func suspend(g *snapshot.Gang) {
	g.Suspended, g.Ray.SuspendedByCapmgr = true, true
	g.Members = slices.DeleteFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node == "" })
	for _, p := range g.Members {
		p.Terminating = true
	}
}

// resume creates the pods of a gang as KubeRay does.
func resume(s *snapshot.Snapshot, g *snapshot.Gang) {
	g.Suspended, g.Ray.SuspendedByCapmgr, g.Ray.ResumedAt = false, false, s.Now
	for k := range g.Groups {
		grp := &g.Groups[k]
		n := grp.Min
		if grp.Workers != nil {
			n = max(n, grp.Workers.Replicas)
		}
		createPods(g, grp, n)
	}
}

func createPods(g *snapshot.Gang, grp *snapshot.Subgroup, n int) {
	for range n {
		p := *grp.Template
		p.Name = fmt.Sprintf("%s-new-%s-%d", g.Name, grp.Name, len(g.Members))
		p.UID = p.Name
		g.Members = append(g.Members, &p)
	}
}

// resize deletes the named pods and creates missing ones as KubeRay does.
func resize(s *snapshot.Snapshot, st plan.ResizeWorkerGroup, gangs map[string]*snapshot.Gang) {
	g := gangs[st.Gang.UID]
	grp := &g.Groups[slices.IndexFunc(g.Groups, func(grp snapshot.Subgroup) bool { return grp.Name == st.Name })]
	w := grp.Workers
	for _, o := range st.Beneficiaries {
		if b := gangs[o.UID]; b != nil {
			b.VictimsEvictedAt = s.Now
		}
	}
	named := func(p *snapshot.Pod) bool {
		return slices.ContainsFunc(st.RemovedWorkers, func(l plan.RemovedWorker) bool { return l.UID == p.UID })
	}
	g.Members = slices.DeleteFunc(g.Members, func(p *snapshot.Pod) bool { return named(p) && p.Node == "" })
	pods := 0
	for _, p := range g.Members {
		p.Terminating = p.Terminating || named(p)
		if p.Group == grp.Name && !p.Terminating {
			pods++
		}
	}
	w.Replicas, w.WorkersToDelete, w.Missing = st.To, nil, 0
	switch {
	case st.To > st.From:
		w.LastScaleUp = s.Now
	case st.To < st.From:
		w.LastScaleDown = s.Now
	}
	createPods(g, grp, st.To-pods)
}

func createRequest(s *snapshot.Snapshot, b plan.CreateCapacityRequest) {
	openRequest := &snapshot.CapacityRequest{
		Gang:      snapshot.GangID(b.Gang.Namespace + "/" + b.Gang.Kind + "/" + b.Gang.Name + "/" + b.Gang.UID),
		Namespace: b.Gang.Namespace, Request: b.Request, Attempt: b.Attempt, Created: s.Now,
		Queue: b.Queue, Warm: b.PodSetHash == "warm",
	}
	for _, p := range b.Purchases {
		openRequest.Nodes = append(openRequest.Nodes, snapshot.RequestedNodes{Group: p.Group, Count: p.Count})
	}
	s.CapacityRequests = append(s.CapacityRequests, openRequest)
}

func launch(s *snapshot.Snapshot, st plan.LaunchNodes) {
	g := s.NodeGroup(st.Purchase.Group)
	for _, b := range s.CapacityRequests {
		if b.Request != st.Request {
			continue
		}
		for k := range b.Nodes {
			if b.Nodes[k].Group != g.Name {
				continue
			}
			for range st.Purchase.Count {
				id := fmt.Sprintf("i-%s-%s-%d", g.Name, st.Request, len(b.Nodes[k].Instances))
				b.Nodes[k].Instances = append(b.Nodes[k].Instances, id)
				g.Instances = append(g.Instances, snapshot.Instance{
					ID: id, State: snapshot.InstancePending, Launched: s.Now,
				})
			}
		}
	}
}

func updateRequest(s *snapshot.Snapshot, st plan.UpdateCapacityRequest, gangs map[string]*snapshot.Gang) {
	if st.State == plan.RequestReady {
		return
	}
	s.CapacityRequests = slices.DeleteFunc(s.CapacityRequests, func(b *snapshot.CapacityRequest) bool {
		if b.Request != st.Request {
			return false
		}
		for _, part := range b.Nodes {
			for _, g := range gangs {
				if g.ID == b.Gang && (st.Reason == "NodeDidNotFit" || st.Reason == "ProvisionTimeout") {
					grp := s.NodeGroup(part.Group)
					grp.FailedPodSets = append(grp.FailedPodSets, snapshot.FailedPodSet{
						PodSetHash: g.PodSetHash, Last: s.Now, TimedOut: st.Reason == "ProvisionTimeout",
					})
				}
			}
		}
		return true
	})
}
