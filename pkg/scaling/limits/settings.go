package limits

import (
	"iter"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Source says where a limit is set.
type Source int

// These are the places in which a limit can be set.
const (
	InConfiguration Source = iota // For a queue, this is its entry in the configuration.
	InDefaults
	InAnnotation // This is the scaling annotation on the Queue object.
	InBudgetAnnotation
)

// Settings is one set of limits on the purchases for a queue and its descendants.
type Settings struct {
	snapshot.PurchaseLimits

	Queue  string
	Source Source
}

// SettingsOf resolves the scaling settings of a queue. It yields every set of limits and node groups that applies, with the place where
// it is set, starting with the nearest. If there are none, nothing may be bought. path has the queue and its ancestors, starting with the
// queue itself.
//
// The defaults come last, without the limits that the other settings replace.
func SettingsOf(s *snapshot.Snapshot, path []string) iter.Seq[Settings] {
	return func(yield func(Settings) bool) {
		var defaults snapshot.PurchaseLimits
		hasDefaults := len(path) > 0 && s.DefaultPurchaseLimits != nil
		if hasDefaults {
			defaults = *s.DefaultPurchaseLimits
		}
		for _, name := range path {
			var found [InBudgetAnnotation + 1]*snapshot.PurchaseLimits
			if q := s.Queue(name); q != nil {
				found[InAnnotation], found[InBudgetAnnotation] = q.Scaling, q.MonthlyBudget
			}
			if limits, ok := s.PurchaseLimits[name]; ok {
				found[InConfiguration] = &limits
			}
			for _, source := range []Source{InAnnotation, InBudgetAnnotation, InConfiguration} {
				if found[source] == nil {
					continue
				}
				own := Settings{*found[source], name, source}
				if !yield(own) {
					return
				}
				own.replaceIn(&defaults)
				hasDefaults = hasDefaults && !own.LiftsDefaults
			}
		}
		if hasDefaults {
			yield(Settings{defaults, path[0], InDefaults})
		}
	}
}

// replaceIn removes the default limits that the settings replace, wherever these are set. A monthly budget and a list of node groups
// replace only their counterparts. The other limits replace one another, because they all say how large a queue may become: an hourly
// budget of $20 would be of little use beside a default of 4 GPUs. An annotation counts even if it is invalid.
func (l *Settings) replaceIn(defaults *snapshot.PurchaseLimits) {
	if l.MaxMonthlyCost != nil || l.Source == InBudgetAnnotation {
		defaults.MaxMonthlyCost = nil
	}
	if len(l.NodeGroups) > 0 {
		defaults.NodeGroups, defaults.TiedNodeGroups = nil, nil
	}
	limitsSize := l.MaxGPUs != nil || len(l.MaxNodes) > 0 || l.MaxHourlyCost != nil || l.MaxNewNodesPerHour != nil
	if limitsSize || l.Source == InAnnotation {
		defaults.MaxGPUs, defaults.MaxNodes, defaults.MaxHourlyCost, defaults.MaxNewNodesPerHour = nil, nil, nil, nil
	}
}

// Excludes reports whether the limits have a list of node groups that lacks a group.
func (l *Settings) Excludes(group string) bool {
	return len(l.NodeGroups) > 0 && !slices.Contains(l.NodeGroups, group)
}

// LimitsNodesOf reports whether the existing nodes of a group count against any of the limits.
func (l *Settings) LimitsNodesOf(group string) bool {
	for kind := range NumKinds {
		if _, isSet := kind.OfQueue(&l.PurchaseLimits, group); isSet && kind.CountsExistingNodes() {
			return true
		}
	}
	return false
}

// ListsExcluding returns the settings whose lists keep a queue from buying the nodes of a group.
func ListsExcluding(s *snapshot.Snapshot, queue, group string) (lists []Settings) {
	for limits := range SettingsOf(s, s.Path(queue)) {
		if limits.Excludes(group) {
			lists = append(lists, limits)
		}
	}
	return lists
}

// MayBuyFrom reports whether all lists of node groups that apply to a queue include a group.
func MayBuyFrom(s *snapshot.Snapshot, queue, group string) bool {
	return len(ListsExcluding(s, queue, group)) == 0
}

// KeepOff reports whether the settings of a queue keep its new work off all nodes of a group, which may be nil. The nodes that make up the
// minimum size of a group are open to all, unless they are reserved.
func KeepOff(settings []Settings, g *snapshot.NodeGroup) bool {
	return g != nil && (g.Min == 0 || g.OnlyReserved()) && allowNoNode(settings, g.Name)
}

func allowNoNode(settings []Settings, group string) bool {
	return slices.ContainsFunc(settings, func(l Settings) bool {
		most, isLimited := l.MaxNodes[group]
		return l.Excludes(group) || (isLimited && most == 0)
	})
}

// PreemptionDelayOf returns the preemption delay of the first queue in a path that sets one, or else the default delay.
func PreemptionDelayOf(s *snapshot.Snapshot, path []string) (delay time.Duration, isSet bool) {
	hasDelay := func(l *snapshot.PurchaseLimits) bool { return l.PreemptionDelay > 0 || l.NoPreemptionDelay }
	for _, q := range path {
		if limits := s.PurchaseLimits[q]; hasDelay(&limits) {
			return limits.PreemptionDelay, true
		}
	}
	if defaults := s.DefaultPurchaseLimits; defaults != nil {
		return defaults.PreemptionDelay, hasDelay(defaults)
	}
	return 0, false
}

// SettingsAlong is like SettingsOf, but remembers the result for each queue.
func (l *Account) SettingsAlong(path []string) []Settings {
	if len(path) == 0 {
		return nil
	}
	u := l.of(path[0])
	if u.limits == nil {
		u.limits = slices.AppendSeq([]Settings{}, SettingsOf(l.snapshot, path))
	}
	return u.limits
}

// TooLowFor returns the kinds of limits under which no nodes could hold a request.
func (l *Settings) TooLowFor(request snapshot.Resources) (kinds []Kind) {
	for kind := range NumKinds {
		if allowed, isSet := kind.OfQueue(&l.PurchaseLimits, ""); isSet && allowed < kind.measure(amountOf(request)) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// AffordableGPUs returns the GPUs of the whole nodes that some settings allow, if the groups are bought in their order.
func AffordableGPUs(settings []Settings, groups []*snapshot.NodeGroup) int64 {
	var bought tally
	for _, g := range groups {
		nodes := int64(1_000_000) // This stands for any number.
		for k := range settings {
			for kind := range NumKinds {
				allowed, isSet := kind.OfQueue(&settings[k].PurchaseLimits, g.Name)
				if each := kind.measure(amountOfNodes(g, 1)); isSet && each > 0 {
					nodes = min(nodes, (allowed-kind.measure(bought.seenFrom(g.Name)))/each)
				}
			}
			if settings[k].Excludes(g.Name) {
				nodes = 0
			}
		}
		bought.add(g, int(nodes))
	}
	return bought.milliGPU / 1000
}
