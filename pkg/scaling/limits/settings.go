package limits

import (
	"iter"
	"maps"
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

	numSources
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
// An entry in the configuration replaces the defaults. Each annotation replaces only the defaults that it can express: the monthly budget
// annotation replaces the default budget, and the scaling annotation replaces the other limits. Setting one never lifts the other.
func SettingsOf(s *snapshot.Snapshot, path []string) iter.Seq[Settings] {
	return func(yield func(Settings) bool) {
		var isSet [numSources]bool
		for _, name := range path {
			var found [numSources]*snapshot.PurchaseLimits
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
				isSet[source] = true
				if !yield(Settings{*found[source], name, source}) {
					return
				}
			}
		}
		if len(path) > 0 && s.DefaultPurchaseLimits != nil && !isSet[InConfiguration] {
			yield(Settings{remainingDefaults(*s.DefaultPurchaseLimits, isSet), path[0], InDefaults})
		}
	}
}

// remainingDefaults returns the defaults that no annotation replaces.
func remainingDefaults(defaults snapshot.PurchaseLimits, isSet [numSources]bool) snapshot.PurchaseLimits {
	if isSet[InBudgetAnnotation] {
		defaults.MaxMonthlyCost = nil
	}
	if isSet[InAnnotation] {
		return snapshot.PurchaseLimits{MaxMonthlyCost: defaults.MaxMonthlyCost, NodeGroups: defaults.NodeGroups}
	}
	return defaults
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

// PreemptionDelayOf returns the preemption delay of the first queue in a path that sets one, or else the default delay. Unlike the
// limits, the default also applies to queues that have an entry in the configuration.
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

// FieldsOf returns the names of the limits that are set, in alphabetical order.
func FieldsOf(l *snapshot.PurchaseLimits) (fields []string) {
	groups := slices.AppendSeq([]string{""}, maps.Keys(l.MaxNodes))
	for kind := range NumKinds {
		if slices.ContainsFunc(groups, func(group string) bool { _, isSet := kind.OfQueue(l, group); return isSet }) {
			fields = append(fields, kind.Field())
		}
	}
	slices.Sort(fields)
	return fields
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
