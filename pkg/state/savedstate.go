package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// SavedState is what a leader persists for the next one, because no object of the cluster keeps it: a CapacityRequest
// is deleted with its gang, and a node when it is idle.
type SavedState struct {
	// within snapshot.PurchaseWindow, oldest first
	Purchases []PurchaseRecord `json:"purchases,omitempty"`

	NodeTemplates map[string]ObservedNodeTemplate `json:"nodeTemplates,omitempty"` // by node group
	Preemptions   map[string]Preemption           `json:"preemptions,omitempty"`   // by gang
	Gangs         map[string]SavedGang            `json:"gangs,omitempty"`         // that lost pods, or asked for more
	MissingQueues map[string]time.Time            `json:"missingQueues,omitempty"` // see snapshot.Snapshot
	Rejections    []SavedRejection                `json:"rejections,omitempty"`

	// InterruptedPools has when an interrupted instance was last seen, by capacity type, instance type and zone.
	InterruptedPools map[string]time.Time `json:"interruptedPools,omitempty"`
	// Series has the runtimes of recurring work.
	Series map[string]Series `json:"series,omitempty"`
	// DefaultQueue is where work without a queue label was admitted.
	DefaultQueue string `json:"defaultQueue,omitempty"`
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
		c.purchases.recorded = slices.Clone(saved.Purchases)
		for _, g := range c.config.NodeGroups { // those of former groups would fill the ConfigMap
			if t, observed := saved.NodeTemplates[g.Name]; observed {
				c.groups.templates[g.Name] = t
			}
		}
		maps.Copy(c.runs.series, saved.Series)
		maps.Copy(c.groups.interrupted, saved.InterruptedPools)
		c.queueHistory.missingSince, c.queueHistory.formerDefault = saved.MissingQueues, saved.DefaultQueue
		c.rejections.restore(saved.Rejections)
		c.gangs.restore(saved.Gangs, saved.Preemptions)
	})
}

// SavedState returns what the next leader needs to know.
func (c *Cache) SavedState(now time.Time) SavedState {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := &builder{cache: c, snapshot: &snapshot.Snapshot{Now: now}}
	b.readRequests()
	saved := SavedState{
		Purchases:     b.recentPurchases(),
		NodeTemplates: maps.Clone(c.groups.templates),
		Preemptions:   c.gangs.savedPreemptions(now),
		Gangs:         c.gangs.savedGangs(now),
	}
	saved.MissingQueues, saved.Rejections = c.queueHistory.missingSince, c.rejections.saved()
	saved.DefaultQueue = c.config.DefaultQueue
	if len(c.runs.series) > 0 {
		saved.Series = maps.Clone(c.runs.series)
	}
	if len(c.groups.interrupted) > 0 {
		saved.InterruptedPools = maps.Clone(c.groups.interrupted)
	}
	return saved
}

// IsSaved reports whether a saved state has what is not saved with a purchase: the node templates that have been
// observed, and what is known of gangs.
func (c *Cache) IsSaved(saved SavedState, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.EqualFunc(c.groups.templates, saved.NodeTemplates, func(x, y ObservedNodeTemplate) bool {
		return x.equal(y) && x.ObservedAt.Equal(y.ObservedAt)
	}) && maps.EqualFunc(c.gangs.savedGangs(now), saved.Gangs, SavedGang.equal) &&
		maps.EqualFunc(c.queueHistory.missingSince, saved.MissingQueues, time.Time.Equal) &&
		c.runs.isSaved(saved.Series, now) &&
		c.config.DefaultQueue == saved.DefaultQueue &&
		maps.EqualFunc(c.groups.interrupted, saved.InterruptedPools, time.Time.Equal) &&
		slices.Equal(c.rejections.saved(), saved.Rejections)
}
