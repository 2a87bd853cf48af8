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

// SavedGang is what follows neither from the objects of a gang nor from its pods.
type SavedGang struct {
	WaitingSince      time.Time `json:"waitingSince,omitzero"` // see snapshot.Gang
	BelowMinimumSince time.Time `json:"belowMinimumSince,omitzero"`

	// a pod of it has succeeded, and may have been removed since
	Finishing bool `json:"finishing,omitempty"`

	Restarts int  `json:"restarts,omitempty"`
	Reserved bool `json:"reserved,omitempty"` // see snapshot.Gang.HasReservation

	Admission   snapshot.Admission `json:"admission,omitzero"`
	PartlyBound bool               `json:"partlyBound,omitempty"` // it never had its minimum
	Readmitted  bool               `json:"readmitted,omitempty"`  // its labels count, although it was bound with others
}

func (g SavedGang) equal(o SavedGang) bool {
	return g.WaitingSince.Equal(o.WaitingSince) && g.BelowMinimumSince.Equal(o.BelowMinimumSince) &&
		g.Finishing == o.Finishing && g.Restarts == o.Restarts &&
		g.Admission == o.Admission && g.Reserved == o.Reserved &&
		g.Readmitted == o.Readmitted && g.PartlyBound == o.PartlyBound
}

const (
	// saveAfter is how long something about a gang lasts before it is saved. Most waits are shorter.
	saveAfter = time.Minute
	// maxSavedGangs bounds the size of the ConfigMap. Gangs that are left out wait since the restart, as if they had
	// just been preempted.
	maxSavedGangs = 2000
)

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
		maps.Copy(c.gangs.preemptions, saved.Preemptions)
		c.queueHistory.missingSince, c.queueHistory.formerDefault = saved.MissingQueues, saved.DefaultQueue
		c.rejections.restore(saved.Rejections)
		for id, g := range saved.Gangs {
			c.gangs.restore(id, g)
		}
	})
}

func (h *gangHistory) restore(id string, g SavedGang) {
	if g.Admission != (snapshot.Admission{}) {
		h.admissions[id] = g.Admission
	}
	if g.Readmitted {
		h.readmitted[id] = true
	}
	if g.PartlyBound {
		h.wasComplete[id] = false
	}
	if g.Reserved {
		h.reservedFor = append(h.reservedFor, snapshot.GangID(id))
	}
	if g.Restarts > 0 {
		h.restarts[id] = g.Restarts
	}
	if g.Finishing {
		h.finishing[id] = true
	}
	if !g.WaitingSince.IsZero() {
		h.waitingSince[id] = g.WaitingSince
	}
	if !g.BelowMinimumSince.IsZero() {
		h.belowMinimumSince[id] = g.BelowMinimumSince
	}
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
		Preemptions:   maps.Clone(c.gangs.preemptions),
		Gangs:         c.savedGangs(now),
	}
	maps.DeleteFunc(saved.Preemptions, func(_ string, p Preemption) bool { return now.Sub(p.At) >= preemptionsKeptFor })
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

// savedGangs returns what the next leader needs to know of gangs.
func (c *Cache) savedGangs(now time.Time) map[string]SavedGang {
	saved := map[string]SavedGang{}
	for _, id := range slices.Concat(slices.Sorted(maps.Keys(c.gangs.finishing)),
		slices.Sorted(maps.Keys(c.gangs.waitingSince)),
		slices.Sorted(maps.Keys(c.gangs.admissions)), slices.Sorted(maps.Keys(c.gangs.restarts)),
		slices.Sorted(maps.Keys(c.gangs.readmitted)), slices.Sorted(maps.Keys(c.gangs.belowMinimumSince))) {
		if len(saved) == maxSavedGangs {
			break
		}
		g := SavedGang{
			Finishing:  c.gangs.finishing[id],
			Restarts:   c.gangs.restarts[id],
			Admission:  c.gangs.admissions[id],
			Readmitted: c.gangs.readmitted[id],
		}
		if since := c.gangs.waitingSince[id]; !since.IsZero() && now.Sub(since) >= saveAfter {
			g.WaitingSince, g.BelowMinimumSince = since, c.gangs.belowMinimumSince[id]
		}
		g.PartlyBound = !c.gangs.belowMinimumSince[id].IsZero() && !c.gangs.wasComplete[id]
		if g != (SavedGang{}) {
			saved[id] = g
		}
	}
	for _, id := range c.gangs.reservedFor {
		waiting := c.last.gang(string(id))
		if len(saved) < maxSavedGangs && waiting != nil && now.Sub(waiting.WaitingSince()) >= saveAfter {
			g := saved[string(id)]
			g.Reserved = true
			saved[string(id)] = g
		}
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
	}) && maps.EqualFunc(c.savedGangs(now), saved.Gangs, SavedGang.equal) &&
		maps.EqualFunc(c.queueHistory.missingSince, saved.MissingQueues, time.Time.Equal) &&
		c.runs.isSaved(saved.Series, now) &&
		c.config.DefaultQueue == saved.DefaultQueue &&
		maps.EqualFunc(c.groups.interrupted, saved.InterruptedPools, time.Time.Equal) &&
		slices.Equal(c.rejections.saved(), saved.Rejections)
}
