package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// SavedState is what a leader persists for the next one, because no object in the cluster keeps it for long enough. For example, a
// CapacityRequest is deleted together with its gang, and a node is deleted when it is idle.
type SavedState struct {
	// Purchases has the purchases within snapshot.PurchaseWindow, oldest first.
	Purchases []PurchaseRecord `json:"purchases,omitempty"`

	NodeTemplates map[string]ObservedNodeTemplate `json:"nodeTemplates,omitempty"` // The key is the node group.
	Preemptions   map[string]Preemption           `json:"preemptions,omitempty"`   // The key is the gang ID.
	Gangs         map[string]SavedGang            `json:"gangs,omitempty"`         // The key is the gang ID.
	MissingQueues map[string]time.Time            `json:"missingQueues,omitempty"` // See snapshot.Snapshot.
	Rejections    []SavedRejection                `json:"rejections,omitempty"`

	// InterruptedPools records when an interrupted instance was last seen, for each combination of capacity type, instance type and zone.
	InterruptedPools map[string]time.Time `json:"interruptedPools,omitempty"`
	// NodeLosses has the workloads that may replace lost pods although their budget is spent. See snapshot.Snapshot.LostPods.
	NodeLosses map[string]NodeLoss `json:"nodeLosses,omitempty"`
	// AbsentResources holds the declared resources that new nodes have lacked.
	AbsentResources []AbsentResource `json:"absentResources,omitempty"`
	// Prices holds the published prices that are in use.
	Prices cloud.Prices `json:"prices,omitzero"`
	// Spot records how often Spot instances have been interrupted.
	Spot SavedSpotRecord `json:"spot,omitzero"`
	// Series holds the runtimes of recurring workloads.
	Series map[string]Series `json:"series,omitempty"`
	// AutoscalerWaits records since when pods have been waiting for the cluster's own autoscaler.
	AutoscalerWaits []snapshot.AutoscalerWait `json:"autoscalerWaits,omitempty"`
	// DefaultQueue is the queue to which this leader admitted workloads without a queue label.
	DefaultQueue string `json:"defaultQueue,omitempty"`
	// PriorityClasses holds the existing and the deleted classes by name.
	PriorityClasses map[string]KnownPriorityClass `json:"priorityClasses,omitempty"`
}

// Encode returns the state as it is stored.
func (s SavedState) Encode() (string, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return "", fmt.Errorf("encode saved state: %w", err)
	}
	return string(text), nil
}

// ParseSavedState parses what Encode returned. An empty text is an empty state.
func ParseSavedState(text string) (SavedState, error) {
	var s SavedState
	if text == "" {
		return s, nil
	}
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return SavedState{}, fmt.Errorf("decode saved state: %w", err)
	}
	return s, nil
}

// Restore adds the state of the previous leader, and discards what this replica concluded while it was a standby. It
// must be called before the first Advance.
func (c *Cache) Restore(saved SavedState) {
	c.changeAll(func() {
		c.leaveStandby()
		c.purchaseCache.recorded = slices.Clone(saved.Purchases)
		c.priorityCache.known = saved.PriorityClasses
		c.cloudCache.setPrices(saved.Prices)
		c.history.restore(saved, c.config.NodeGroups)
	})
}

// SavedState returns what the next leader needs to know.
func (c *Cache) SavedState(now time.Time) SavedState {
	c.mu.Lock()
	defer c.mu.Unlock()
	saved := c.history.save(now)
	saved.Purchases = c.purchaseCache.recentPurchases(now, c.purchaseCache.readRequests(now))
	saved.Prices = c.cloudCache.savedPrices()
	saved.DefaultQueue = c.config.DefaultQueue
	saved.PriorityClasses = c.priorityCache.savedClasses()
	return saved
}

// IsSaved reports whether a saved state is recent enough. It does not compare purchases and preemptions.
func (c *Cache) IsSaved(saved SavedState, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.config.DefaultQueue == saved.DefaultQueue && c.history.isSaved(saved, now) && c.cloudCache.prices.ReadAt.Equal(saved.Prices.ReadAt) &&
		maps.Equal(c.priorityCache.savedClasses(), saved.PriorityClasses)
}

func (m *memories) restore(saved SavedState, groups []v1alpha1.NodeGroup) {
	for _, g := range groups { // Groups that are no longer configured are dropped, or they would fill the ConfigMap.
		if t, observed := saved.NodeTemplates[g.Name]; observed {
			m.groupHistory.templates[g.Name] = t
		}
	}
	maps.Copy(m.groupHistory.interrupted, saved.InterruptedPools)
	m.groupHistory.absent.records = slices.Clone(saved.AbsentResources)
	m.groupHistory.spot.record = saved.Spot
	maps.Copy(m.runs.series, saved.Series)
	maps.Copy(m.nodeLosses, saved.NodeLosses)
	m.queueHistory.missingSince, m.queueHistory.formerDefault = saved.MissingQueues, saved.DefaultQueue
	m.autoscalerWaits = saved.AutoscalerWaits
	m.faults.restore(saved.Rejections)
	m.records.restore(saved.Gangs, saved.Preemptions)
}

func (m *memories) save(now time.Time) SavedState {
	saved := SavedState{
		NodeTemplates: maps.Clone(m.groupHistory.templates),
		Preemptions:   m.records.savedPreemptions(now),
		Gangs:         m.records.savedGangs(now),
		Spot:          m.groupHistory.spot.record,
		MissingQueues: m.queueHistory.missingSince,
		Rejections:    m.faults.saved(),

		AutoscalerWaits: m.autoscalerWaits.saved(now),
		AbsentResources: slices.Clone(m.groupHistory.absent.records),
	}
	if len(m.nodeLosses) > 0 {
		saved.NodeLosses = maps.Clone(m.nodeLosses)
	}
	if len(m.runs.series) > 0 {
		saved.Series = maps.Clone(m.runs.series)
	}
	if len(m.groupHistory.interrupted) > 0 {
		saved.InterruptedPools = maps.Clone(m.groupHistory.interrupted)
	}
	return saved
}

func (m *memories) isSaved(saved SavedState, now time.Time) bool {
	sameTemplate := func(x, y ObservedNodeTemplate) bool { return x.equal(y) && x.ObservedAt.Equal(y.ObservedAt) }
	return maps.EqualFunc(m.groupHistory.templates, saved.NodeTemplates, sameTemplate) &&
		maps.EqualFunc(m.groupHistory.interrupted, saved.InterruptedPools, time.Time.Equal) &&
		maps.EqualFunc(m.records.savedGangs(now), saved.Gangs, SavedGang.equal) &&
		maps.EqualFunc(m.queueHistory.missingSince, saved.MissingQueues, time.Time.Equal) &&
		slices.Equal(m.autoscalerWaits.saved(now), saved.AutoscalerWaits) &&
		maps.EqualFunc(m.nodeLosses, saved.NodeLosses, NodeLoss.equal) &&
		slices.EqualFunc(m.groupHistory.absent.records, saved.AbsentResources, AbsentResource.equal) &&
		m.groupHistory.spot.isSaved(saved.Spot) &&
		m.runs.isSaved(saved.Series, now) &&
		slices.Equal(m.faults.saved(), saved.Rejections)
}
