package state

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

// SavedSpotRecord is the experience with Spot instances up to a certain time.
type SavedSpotRecord struct {
	snapshot.SpotRecord

	At time.Time `json:"at"`
}

// spotHistory learns how often Spot instances are interrupted.
type spotHistory struct {
	record SavedSpotRecord
	// nodes has the nodes of the Spot groups in the last snapshot.
	nodes []*snapshot.Node
}

// observe counts the hours and the interruptions since the last snapshot, and adds the record to the new one.
func (h *spotHistory) observe(s *snapshot.Snapshot, records *gangRecords) {
	h.record.InstanceHours += float64(len(h.nodes)) * max(0, s.Now.Sub(h.record.At)).Hours()
	record := h.record.asOf(s.Now)
	for _, before := range h.nodes {
		if wasInterrupted(s, before) {
			record.Interruptions++
			records.countInterruption(before, s)
		}
	}
	hadNodes := len(h.nodes) > 0
	h.nodes = spotNodes(s)
	if hadNodes || len(h.nodes) > 0 { // Otherwise, there is nothing new to save.
		h.record = SavedSpotRecord{record, s.Now}
	}
	s.Spot = record
}

// asOf returns the record with the weight that it has at a later time.
func (r SavedSpotRecord) asOf(now time.Time) snapshot.SpotRecord {
	weight := math.Exp2(-max(0, now.Sub(r.At)).Hours() / spotHalfLife.Hours())
	return snapshot.SpotRecord{InstanceHours: weight * max(0, r.InstanceHours), Interruptions: weight * max(0, r.Interruptions)}
}

// isSaved reports whether a saved record is recent enough.
func (h *spotHistory) isSaved(saved SavedSpotRecord) bool {
	return h.record.At.Sub(saved.At) < spotSaveInterval && h.record.Interruptions <= saved.Interruptions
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
		return before.Interruption == "" && !before.Draining && runsWork(before)
	}
	return before.Interruption != cloud.SpotInterruption && after.Interruption == cloud.SpotInterruption
}

// countInterruption records an interruption for the gangs that ran on a node.
func (all *gangRecords) countInterruption(n *snapshot.Node, s *snapshot.Snapshot) {
	for _, p := range n.Pods {
		if p.Gang == "" || p.Terminating {
			continue
		}
		all.update(p.Gang, func(r *gangRecord) {
			if s.Now.Sub(r.interruptedAt) > sameInterruption {
				r.saved.Interruptions++
				r.interruptedAt = s.Now
				all.interrupted.add(s.Gang(p.Gang), r.saved.Interruptions, s.Now)
			}
		})
	}
}
