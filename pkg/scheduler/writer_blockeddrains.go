package scheduler

// unblockDrains warns the gangs whose protection keeps a node from being deleted, and withdraws it when their time is up.
func (wr *writer) unblockDrains() {
	for _, n := range wr.nodes.Notable {
		if n.BlockedDrain == nil {
			continue
		}
		for _, p := range n.BlockedDrain.Pods {
			g := wr.gangs[p.Gang]
			if g == nil {
				continue
			}
			wr.outcome(g).BlockedNode = n
			if until := wr.snapshot.ProtectedUntil(g.Gang, n.BlockedDrain); !until.IsZero() && wr.hasPassed(until) && g.MayBeDrained() {
				wr.plan.Remedies.Unprotected = append(wr.plan.Remedies.Unprotected, p)
			}
		}
	}
}
