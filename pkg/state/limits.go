package state

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// addLimits adds the limits of the configuration.
func (c *settings) addLimits(snap *snapshot.Snapshot) {
	config := c.config
	snap.SystemNamespace = config.LeaderElection.Namespace
	snap.CloudPollInterval = ptr.Deref(duration(config.CloudPollInterval), 0)
	snap.ChargesOnlyRequests = !ptr.Deref(config.Pricing.ChargeWholeNodes, true)
	limits := &snap.Limits
	if consolidation := config.Scheduling.Consolidation; consolidation != nil {
		limits.MinConsolidationPrice = snapshot.Dollars(consolidation.MinNodeHourlyCost)
	}
	limits.IgnoresEmptyNodes = config.Scheduling.UseEmptyNodesBeyondLimits
	limits.MovesCheckpointedWork = ptr.Deref(config.Scheduling.MoveCheckpointedWork, true)
	if n := config.Scheduling.MaxEvictionsPerCycle; n != nil {
		limits.MaxEvictions = int(*n)
	}
	if n := config.Limits.MaxNodes; n != nil {
		limits.MaxNodes = new(int(*n))
	}
	limits.MaxHourlyCost, limits.MaxMonthlyCost = dollars(config.Limits.MaxHourlyCost), dollars(config.Limits.MaxMonthlyCost)
	if f := config.Scheduling.TimeBasedFairShare; f != nil {
		snap.KValue = ptr.Deref(f.KValue, v1alpha1.DefaultKValue)
	}
	if n := config.Limits.MaxNewNodesPerHour; n != nil {
		limits.MaxNewNodesPerHour = new(int(*n))
	}
	if s := config.Defaults.Scaling; s != nil {
		defaults := purchaseLimits(s)
		snap.DefaultPurchaseLimits = &defaults
	}
	snap.PurchaseLimits = map[string]snapshot.PurchaseLimits{}
	for name, q := range config.Queues {
		if q.Scaling != nil {
			snap.PurchaseLimits[name] = purchaseLimits(q.Scaling)
		}
	}
}

func purchaseLimits(s *v1alpha1.Scaling) snapshot.PurchaseLimits {
	limits := snapshot.PurchaseLimits{NodeGroups: s.NodeGroups, MinGPUs: int64(s.MinGPUs), MaxNodes: map[string]int{}}
	if s.PreemptionDelay != nil {
		limits.PreemptionDelay = s.PreemptionDelay.Duration
		limits.NoPreemptionDelay = limits.PreemptionDelay == 0
	}
	if s.MaxGPUs != nil {
		n := int64(*s.MaxGPUs)
		limits.MaxGPUs = &n
	}
	limits.MaxHourlyCost, limits.MaxMonthlyCost = dollars(s.MaxHourlyCost), dollars(s.MaxMonthlyCost)
	if s.MaxNewNodesPerHour != nil {
		n := int(*s.MaxNewNodesPerHour)
		limits.MaxNewNodesPerHour = &n
	}
	for group, n := range s.MaxNodes {
		limits.MaxNodes[group] = int(n)
	}
	return limits
}

// annotatedLimits returns the limits in the annotations of a Queue, or nil if it has none.
func annotatedLimits(annotations map[string]string, groups []v1alpha1.NodeGroup) *snapshot.PurchaseLimits {
	text, set := annotations[v1alpha1.ScalingAnnotation]
	if !set {
		return nil
	}
	s, err := v1alpha1.ParseScalingAnnotation(text)
	if err != nil {
		return &snapshot.PurchaseLimits{Invalid: err.Error()}
	}
	for _, name := range slices.Sorted(maps.Keys(s.MaxNodes)) {
		if !slices.ContainsFunc(groups, func(g v1alpha1.NodeGroup) bool { return g.Name == name }) {
			return &snapshot.PurchaseLimits{Invalid: fmt.Sprintf("maxNodes: node group %q is not configured", name)}
		}
	}
	return new(purchaseLimits(s))
}

// annotatedBudget returns the monthly budget in the annotations of a Queue, or nil if it has none.
func annotatedBudget(annotations map[string]string) *snapshot.PurchaseLimits {
	text, set := annotations[v1alpha1.MaxMonthlyCostAnnotation]
	if !set {
		return nil
	}
	amount, err := v1alpha1.ParseDollars(text)
	if err != nil {
		return &snapshot.PurchaseLimits{Invalid: err.Error()}
	}
	return &snapshot.PurchaseLimits{MaxMonthlyCost: dollars(&amount)}
}

func dollars(d *v1alpha1.Dollars) *snapshot.Dollars {
	if d == nil {
		return nil
	}
	return new(snapshot.Dollars(d.Micros()))
}
