package memory

import (
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	// spotHalfLife is the time after which experience with Spot instances counts half.
	spotHalfLife = 7 * 24 * time.Hour
	// spotSaveInterval is how often the hours of Spot instances are saved while none is interrupted.
	spotSaveInterval = time.Hour
	// sameInterruption is the time within which a gang's lost nodes count as one interruption.
	sameInterruption = 5 * time.Minute
)

// spotRecord is the experience with Spot instances up to a certain time.
type spotRecord struct {
	snapshot.SpotRecord

	At time.Time `json:"at"`
}

// ObserveSpot counts the hours and the interruptions since the last snapshot, and adds the record to the new one.
func (m *Memory) ObserveSpot(s *snapshot.Snapshot) {
	m.Spot.InstanceHours += float64(len(m.spotNodes)) * max(0, s.Now.Sub(m.Spot.At)).Hours()
	record := m.Spot.asOf(s.Now)
	for _, before := range m.spotNodes {
		if wasInterrupted(s, before) {
			record.Interruptions++
			m.isUrgent = true
			m.countInterruption(before, s)
		}
	}
	hadNodes := len(m.spotNodes) > 0
	m.spotNodes = spotNodes(s)
	if hadNodes || len(m.spotNodes) > 0 { // Otherwise, there is nothing new to save.
		m.Spot = spotRecord{record, s.Now}
	}
	s.Spot = record
}

// asOf returns the record with the weight that it has at a later time.
func (r spotRecord) asOf(now time.Time) snapshot.SpotRecord {
	weight := math.Exp2(-max(0, now.Sub(r.At)).Hours() / spotHalfLife.Hours())
	return snapshot.SpotRecord{InstanceHours: weight * max(0, r.InstanceHours), Interruptions: weight * max(0, r.Interruptions)}
}

func spotNodes(s *snapshot.Snapshot) (nodes []*snapshot.Node) {
	if !slices.ContainsFunc(s.NodeGroups, (*snapshot.NodeGroup).IsSpot) {
		return nil
	}
	for _, n := range s.Nodes {
		if g := s.NodeGroup(n.Group); g != nil && g.IsSpot() {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// wasInterrupted reports whether the cloud has taken back a node since the last snapshot. In a cluster that receives no notices, the
// instance simply disappears under its pods.
func wasInterrupted(s *snapshot.Snapshot, before *snapshot.Node) bool {
	g, after := s.NodeGroup(before.Group), s.Node(before.Name)
	if g == nil || g.ObservationError != "" {
		return false
	}
	if after == nil || after.Group == "" {
		return before.Interruption == "" && !before.Draining && before.RunsWork()
	}
	return before.Interruption != cloud.SpotInterruption && after.Interruption == cloud.SpotInterruption
}

// countInterruption records an interruption for the gangs that ran on a node.
func (m *Memory) countInterruption(n *snapshot.Node, s *snapshot.Snapshot) {
	for _, p := range n.Pods {
		if p.Gang == "" || p.Terminating {
			continue
		}
		m.UpdateGang(p.Gang, func(r *Gang) {
			if s.Now.Sub(r.InterruptedAt) > sameInterruption {
				r.Interruptions++
				if hasSavedCheckpoint(s.Gang(p.Gang), min(s.Now.Sub(p.Started), s.Now.Sub(r.InterruptedAt))) {
					r.Interruptions = 0
				}
				r.InterruptedAt = s.Now
				m.InterruptedControllers.add(s.Gang(p.Gang), stoppedPods{At: s.Now, Restarts: r.Interruptions})
			}
		})
	}
}

// hasSavedCheckpoint reports whether a gang has reached one of its regular checkpoints after running for some time. The gang may be nil.
func hasSavedCheckpoint(g *snapshot.Gang, ran time.Duration) bool {
	return g != nil && g.CheckpointInterval > 0 && ran > g.CheckpointInterval
}
