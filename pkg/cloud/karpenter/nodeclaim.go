package karpenter

import (
	"maps"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// newClaim returns a NodeClaim for one node of a launch.
//
// Its labels are the same for all launches. Karpenter passes them to the kubelet through an EC2 launch template, and would
// create a new template for each new value.
func (b *blueprint) newClaim(name, zone string, r cloud.LaunchRequest) *nodeClaim {
	c := &nodeClaim{Spec: b.Spec.Template.Spec}
	c.Name, c.Labels, c.Annotations = name, b.claimLabels(), map[string]string{}
	maps.Copy(c.Annotations, b.Spec.Template.Metadata.Annotations)
	for _, key := range []string{poolHashAnnotation, poolHashVersionAnnotation} {
		if value, ok := b.Annotations[key]; ok { // Karpenter compares them to find out that the NodePool has changed.
			c.Annotations[key] = value
		}
	}
	c.Annotations[v1alpha1.LaunchedForAnnotation] = r.CapacityRequest

	// The annotation keeps Karpenter from consolidating the node and from replacing it for drift. Expiry ignores it.
	c.Annotations[v1alpha1.DoNotDisruptAnnotation] = "true"
	if !b.isAutoMode() { // Auto Mode limits the life of every node, and may reject a longer one.
		c.Spec.ExpireAfter = "Never"
	}

	c.Spec.Resources.Requests = b.class.requests(r)
	ofType := b.requirements().with(corev1.LabelInstanceTypeStable, r.Group.Pool.InstanceType)
	c.Spec.Requirements = b.withCapacityTypes(ofType, r).with(corev1.LabelTopologyZone, zone)
	return c
}

// launchedIn selects the NodeClaims that capmgr has created for a NodePool.
func launchedIn(pool string) client.MatchingLabels {
	return client.MatchingLabels{nodePoolLabel: pool, v1alpha1.LaunchedLabel: "true"}
}

// market returns what capmgr has asked for with one of its NodeClaims.
func (c *nodeClaim) market() cloud.Market {
	return cloud.Market{
		InstanceType: c.Spec.Requirements.first(corev1.LabelInstanceTypeStable),
		CapacityType: c.Spec.Requirements.first(capacityTypeLabel),
	}
}

func (c *nodeClaim) zone() string { return c.Spec.Requirements.first(corev1.LabelTopologyZone) }

func (c *nodeClaim) isLaunched() bool { return c.Status.ProviderID != "" }

// launchedAt returns when the instance began to boot, which may be minutes after the creation of the NodeClaim. Until there is an
// instance, it returns the time of the creation.
func (c *nodeClaim) launchedAt() time.Time {
	if launched := meta.FindStatusCondition(c.Status.Conditions, conditionLaunched); launched != nil && c.isLaunched() {
		return launched.LastTransitionTime.Time
	}
	return c.CreationTimestamp.Time
}

func (c *nodeClaim) isDeleted() bool { return c.DeletionTimestamp != nil }

// isDraining reports whether the instance of a deleted NodeClaim still runs. Karpenter terminates it only after the drain of its node.
func (c *nodeClaim) isDraining() bool {
	return c.isDeleted() && c.isLaunched() && !meta.IsStatusConditionTrue(c.Status.Conditions, conditionTerminating)
}

// instanceID returns the ID of the instance. Until there is one, the name of the NodeClaim stands in for it.
func (c *nodeClaim) instanceID() string {
	if !c.isLaunched() {
		return c.Name
	}
	return c.Status.ProviderID[strings.LastIndex(c.Status.ProviderID, "/")+1:]
}
