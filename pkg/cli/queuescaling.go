package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/configured"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// addScalingLimits adds the scaling limits that apply to the queue. config is nil if it could not be read.
func (e *queueExplanation) addScalingLimits(path []string, queues map[string]*queuev2.Queue, config *v1alpha1.Config) {
	s := snapshotOfLimits(path, queues, config)
	settings := slices.Collect(limits.SettingsOf(s, path))
	if config != nil && len(config.NodeGroups) == 0 {
		e.addNoPurchases("the configuration has no node groups")
		settings = slices.DeleteFunc(settings, func(l limits.Settings) bool { return l.Source == limits.InDefaults })
	} else if config != nil && len(settings) == 0 {
		e.addNoPurchases("it has no annotation " + v1alpha1.ScalingAnnotation + ", and no scaling in the configuration")
	}
	for k := range settings {
		e.addScaling(&settings[k])
	}
	for kind := range limits.NumKinds {
		if value, isSet := kind.OfCluster(&s.Limits); isSet {
			e.addScalingLimit(kind, value, limitPlace{prefix: "limits.", name: "configuration"})
		}
	}
}

// snapshotOfLimits returns a snapshot that has only the scaling limits of the configuration and of some queues.
func snapshotOfLimits(names []string, queues map[string]*queuev2.Queue, config *v1alpha1.Config) *snapshot.Snapshot {
	s := &snapshot.Snapshot{}
	if config != nil {
		configured.AddLimits(s, config)
	}
	for _, name := range slices.Sorted(slices.Values(names)) {
		if q := queues[name]; q != nil {
			s.Queues = append(s.Queues, &snapshot.Queue{
				Name: name, Scaling: configured.AnnotatedLimits(q.Annotations, config), MonthlyBudget: configured.AnnotatedBudget(q.Annotations),
			})
		}
	}
	return s
}

// limitPlace is where some limits are set. prefix is the path to their fields.
type limitPlace struct {
	prefix, name string
	isDefault    bool
}

func placeOf(l *limits.Settings) limitPlace {
	switch l.Source {
	case limits.InAnnotation:
		return limitPlace{name: "annotation " + v1alpha1.ScalingAnnotation + " of queue " + l.Queue}
	case limits.InBudgetAnnotation:
		return limitPlace{name: "annotation " + v1alpha1.MaxMonthlyCostAnnotation + " of queue " + l.Queue}
	case limits.InDefaults:
		return limitPlace{prefix: "defaults.scaling.", name: "configuration", isDefault: true}
	}
	return limitPlace{prefix: "queues." + l.Queue + ".scaling.", name: "configuration"}
}

func (e *queueExplanation) addScaling(l *limits.Settings) {
	place := placeOf(l)
	if l.Invalid != "" {
		e.Notes = append(e.Notes, fmt.Sprintf("No nodes are bought for it, because the %s is invalid: %s", place.name, l.Invalid))
	}
	for kind := range limits.NumKinds {
		if value, isSet := kind.OfQueue(&l.PurchaseLimits, ""); isSet {
			e.addScalingLimit(kind, value, place)
		}
	}
	for _, group := range slices.Sorted(maps.Keys(l.MaxNodes)) {
		addLimit(e, place.prefix+"maxNodes."+group, new(l.MaxNodes[group]), place.name)
	}
	if len(l.NodeGroups) > 0 {
		addLimit(e, place.prefix+"nodeGroups", new(strings.Join(l.NodeGroups, ", ")), place.name)
	}
}

// addScalingLimit adds a limit, and notes if it is too low to be useful.
func (e *queueExplanation) addScalingLimit(kind limits.Kind, value int64, place limitPlace) {
	field, unit := place.prefix+kind.Field(), kind.Unit()
	text := unit.Value(value)
	if unit == limits.DollarsPerHour || unit == limits.DollarsPerMonth { // The amount must not be rounded.
		text = v1alpha1.Dollars(value).String()
	}
	addLimit(e, field, &text, place.name)
	remedy := "Raise that limit"
	if place.isDefault && kind != limits.MaxMonthlyCost {
		remedy = fmt.Sprintf("To replace the defaults, give the queue a limit of its own: "+
			"kubectl annotate queues.scheduling.run.ai %s %s='{maxGPUs: %.0f}'", e.Name, v1alpha1.ScalingAnnotation, max(1, e.QuotaGPUs))
	}
	switch {
	case value == 0:
		e.addNoPurchases(fmt.Sprintf("%s in the %s is 0. %s", field, place.name, remedy))
	case unit == limits.DollarsPerHour && e.cheapest != nil && value < e.cheapest.HourlyPrice.Micros():
		e.addNoPurchases(fmt.Sprintf("%s in the %s is %s, but the cheapest node, from node group %s, costs %s dollars per hour. "+
			"Raise that limit", field, place.name, text, e.cheapest.Name, e.cheapest.HourlyPrice))
	case unit == limits.GPUs && float64(value) < e.QuotaGPUs*1000:
		e.belowQuota = append(e.belowQuota, fmt.Sprintf("%s in the %s is %s. %s", field, place.name, text, remedy))
	}
}

func (e *queueExplanation) addNoPurchases(reason string) {
	e.noPurchases = append(e.noPurchases, reason)
	e.Notes = append(e.Notes, "No nodes are bought for it: "+reason)
}

// cheapestGroup returns the node group with the lowest price. It returns nil if any price is left to the provider.
func cheapestGroup(config *v1alpha1.Config) *v1alpha1.NodeGroup {
	hasNoPrice := func(g v1alpha1.NodeGroup) bool { return g.HourlyPrice == nil }
	if config == nil || len(config.NodeGroups) == 0 || slices.ContainsFunc(config.NodeGroups, hasNoPrice) {
		return nil
	}
	return new(slices.MinFunc(config.NodeGroups, func(a, b v1alpha1.NodeGroup) int { return cmp.Compare(*a.HourlyPrice, *b.HourlyPrice) }))
}
