package snapshot

import (
	"slices"
	"time"
)

// Renewal is what has been bought to take the place of one node. It follows from the CapacityRequests that the node owns, so a restart
// cannot lose it.
type Renewal struct {
	// Successors has the IDs of the instances that were launched for the node. Some may no longer exist.
	Successors []string
	// IsOpen is true while some of them are on their way.
	IsOpen bool
	// Rounds counts how often instances were launched for the node, and LastRound is when they were last requested.
	Rounds    int
	LastRound time.Time
}

// DisruptionPolicy is what a NodePool allows at present. All node groups of the NodePool share the numbers.
type DisruptionPolicy struct {
	NodePool string
	// Outdated and Expensive are how many more nodes may be replaced at a time for each reason, if all nodes are ready.
	Outdated, Expensive int
	// OutdatedJob and ExpensiveJob can be higher, and apply to a job that moves alone. Karpenter rounds a percentage up to a node, so that
	// something can always move. Losing any node restarts a gang, so capmgr rounds up to a job. A number of nodes is never exceeded.
	OutdatedJob, ExpensiveJob int
	// ConsolidateAfter is how long pods must have run before they are moved to save money.
	ConsolidateAfter time.Duration
}

// IsSuccessor reports whether an instance was launched to replace a node that still exists.
func (s *Snapshot) IsSuccessor(instance string) bool {
	for node, r := range s.Renewals {
		if slices.Contains(r.Successors, instance) && s.Node(node) != nil {
			return true
		}
	}
	return false
}

// KeepsNodesWarm reports whether somebody has asked for empty nodes that may be in a node group.
func (s *Snapshot) KeepsNodesWarm(g *NodeGroup) bool {
	return g.Min > 0 || s.anyQueue(func(l *PurchaseLimits) bool { return l.MinGPUs > 0 }) ||
		slices.ContainsFunc(s.Buffers, func(b Buffer) bool { return !b.IsDefault() })
}

// IsBeingLeft reports whether pods have been moved off a node or lost there, and do not run elsewhere yet. They may have to come back if
// their destination fails.
func (s *Snapshot) IsBeingLeft(node string) bool {
	if n := s.Node(node); n != nil && n.AwaitsLostPods {
		return true
	}
	return !s.Scheduling.KeepsOutdatedNodes && slices.ContainsFunc(s.Relocations, func(r *Relocation) bool {
		return slices.ContainsFunc(r.Pods, func(p *Pod) bool { return p.Node == node })
	})
}

// AwaitsSuccessors reports whether a gang stays on a deleted node until it has another place. Other work would lose what it does meanwhile.
func (s *Snapshot) AwaitsSuccessors(g *Gang) bool {
	saves := g.CheckpointTime > 0 || g.CheckpointInterval > 0
	return !s.Scheduling.KeepsOutdatedNodes && (g.StaysUp || (saves && g.ComesBack() && s.Scheduling.MovesCheckpointedWork))
}

// RestAfterMove is how long a replica that capmgr has moved is not moved again to save money.
const RestAfterMove = 24 * time.Hour
