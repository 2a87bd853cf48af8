package karpenter

import (
	"context"
	"math"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// Observe reads the NodePools of the groups, and their NodeClaims.
func (p *Provider) Observe(ctx context.Context, groups []cloud.GroupConfig) ([]cloud.NodeGroup, error) {
	pools := map[string]*observedPool{}
	out := make([]cloud.NodeGroup, 0, len(groups))
	for _, g := range groups {
		name := g.Pool.NodePool
		if pools[name] == nil {
			var err error
			if pools[name], err = p.observePool(ctx, name, groups); err != nil {
				return nil, err
			}
		}
		out = append(out, pools[name].describe(g))
	}
	return out, nil
}

// observedPool is a NodePool with all of its NodeClaims.
type observedPool struct {
	*blueprint
	// members has the NodeClaims of each node group.
	members map[string][]nodeClaim
	// others are the NodeClaims that belong to no node group, such as the ones that Karpenter has created.
	others []nodeClaim
	policy *cloud.DisruptionPolicy
}

func (p *Provider) observePool(ctx context.Context, name string, groups []cloud.GroupConfig) (*observedPool, error) {
	b, err := p.readBlueprint(ctx, name)
	if err != nil {
		return nil, err
	}
	claims, err := p.listClaims(ctx, client.MatchingLabels{nodePoolLabel: name})
	if err != nil {
		return nil, err
	}
	if k := slices.IndexFunc(claims, func(c nodeClaim) bool { return groupOf(&c, groups) != "" }); k >= 0 && b.defect == defectMissing {
		b.recoverTemplate(&claims[k])
	}
	pool := &observedPool{blueprint: b, members: map[string][]nodeClaim{}, policy: b.disruptionPolicy(claims, time.Now())}
	for _, c := range claims {
		switch group := groupOf(&c, groups); {
		case c.isDeleted() && !c.isLaunched(): // It was refused, so it stands for no instance.
		case group == "":
			pool.others = append(pool.others, c)
		default:
			pool.members[group] = append(pool.members[group], c)
		}
	}
	return pool, nil
}

// groupOf returns the node group that a NodeClaim belongs to, or "" if there is none. A node group keeps its nodes when it is
// renamed, and also when it is moved to another zone, unless another group has their zone.
func groupOf(c *nodeClaim, groups []cloud.GroupConfig) (name string) {
	if c.Labels[v1alpha1.LaunchedLabel] != "true" {
		return ""
	}
	market := c.market()
	for _, g := range groups {
		if g.Pool.NodePool == c.Labels[nodePoolLabel] && g.Pool.Market == market && (name == "" || g.Zone == c.zone()) {
			name = g.Name
		}
	}
	return name
}

func (p *observedPool) describe(g cloud.GroupConfig) cloud.NodeGroup {
	out := cloud.NodeGroup{
		Name:          g.Name,
		InstanceType:  g.Pool.InstanceType,
		CapacityType:  g.Pool.CapacityType,
		Quota:         catalog.QuotaOf(g.Pool.InstanceType),
		Max:           math.MaxInt,
		Limits:        p.limits(g.Pool),
		Template:      p.template(g),
		PricePerHour:  g.Pool.PricePerHour,
		LaunchVersion: p.version(),
		Reservations:  p.reservationsOf(g),
		Disruption:    p.policy,
		Weight:        p.Spec.Weight,
	}
	if out.Zones = p.zones(g); len(out.Zones) == 1 {
		out.Zone, out.Zones = out.Zones[0], nil
	}
	for _, c := range p.members[g.Name] {
		out.Instances = append(out.Instances, p.instance(&c))
		if !c.isDeleted() {
			out.Desired++
		}
	}
	obstacle := p.obstacle(g)
	if obstacle == "" {
		return out
	}
	// In two cases, the group gets a limit of 0 instead of an error. If it still has instances, an error would keep
	// them forever, because capmgr terminates nothing in a group with an error. And if its instance type was removed
	// from the NodePool, that is an ordinary change and not a failure.
	if len(out.Instances) == 0 && !p.excludes(g.Pool.Market) {
		return cloud.NodeGroup{Name: g.Name, Err: obstacleError{p.Name, obstacle}}
	}
	out.Limits = slices.Insert(out.Limits, 0, cloud.Limit{Name: "NodePool " + p.Name + obstacleSeparator + obstacle, PerNode: 1, IsFault: true})
	return out
}

func (p *observedPool) instance(c *nodeClaim) cloud.Instance {
	return cloud.Instance{
		ID:              c.instanceID(),
		ProviderID:      c.Status.ProviderID,
		Zone:            c.zone(),
		InService:       meta.IsStatusConditionTrue(c.Status.Conditions, conditionRegistered),
		Terminating:     c.isDeleted(),
		Draining:        c.isDraining(),
		Launched:        c.launchedAt(),
		NotLaunched:     !c.isLaunched(),
		CapacityRequest: c.Annotations[v1alpha1.LaunchedForAnnotation],
		OutdatedAt:      p.outdatedAt(c),
		Reservation:     c.Labels[p.reservationLabel("id")],
	}
}

// outdatedAt returns when Karpenter would have begun to replace a node, or zero if it never would. This follows the present
// expireAfter of the NodePool, because the NodeClaim has none.
func (p *observedPool) outdatedAt(c *nodeClaim) time.Time {
	if meta.IsStatusConditionTrue(c.Status.Conditions, conditionDrifted) {
		return meta.FindStatusCondition(c.Status.Conditions, conditionDrifted).LastTransitionTime.Time
	}
	if lifetime, err := time.ParseDuration(p.Spec.Template.Spec.ExpireAfter); err == nil { // It may be "Never".
		return c.CreationTimestamp.Add(lifetime)
	}
	return time.Time{}
}
