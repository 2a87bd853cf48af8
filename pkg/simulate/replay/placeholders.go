package replay

// Placeholder pods follow the Kubernetes task "Overprovision Node Capacity For A Cluster". Any job preempts them without delay, and
// the autoscaler then adds nodes for them. Both autoscalers may evict them, so they keep no node that they could do without.

// placeholders returns how many placeholder pods exist now.
func (b *baseline) placeholders() int {
	if !b.now.Before(b.traceEnd) {
		return 0
	}
	return b.Baselines.PlaceholderGPUs
}

// projectPlaceholders puts the placeholder pods on the slots that no pending pod is expected to take, and adds the rest to left.
func (b *baseline) projectPlaceholders(taken map[*machine]int, left *demand) {
	if b.Baselines.PlaceholderGPUs == 0 {
		return
	}
	kind, missing := b.kindOf(Job{}), b.placeholders()
	for _, stage := range []struct{ ready, used bool }{{true, true}, {true, false}, {false, false}} {
		for _, m := range b.nodes {
			if m.ready != stage.ready || (m.used > 0) != stage.used || m.cordoned || !kind.selects(m.pool) {
				continue
			}
			pods := min(missing, m.pool.slots-m.used)
			if pods > 0 {
				pods = min(pods, m.pool.slots-m.used-taken[m])
			}
			if m.hasPlaceholder && pods == 0 {
				m.lastPodEvent = b.now
			}
			m.hasPlaceholder, missing = pods > 0, missing-pods
		}
	}
	left.add(kind, missing)
}

// mayNeedNodes reports whether an autoscaler has any reason to look for pods without a node.
func (b *baseline) mayNeedNodes() bool { return len(b.pending) > 0 || b.Baselines.PlaceholderGPUs > 0 }
