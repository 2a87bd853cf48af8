package karpenter

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// blueprint is a NodePool together with its node class. It says which nodes can be launched, and what they will be like.
type blueprint struct {
	nodePool
	// class is empty if capmgr cannot read this kind of node class.
	class nodeClass
	// defect says why no nodes can be launched at all, such as "does not exist". It is empty if the NodePool works.
	defect string
}

const defectMissing = "does not exist"

// readBlueprint reads a NodePool and its node class. If either is missing, it sets defect instead of returning an
// error.
func (p *Provider) readBlueprint(ctx context.Context, name string) (*blueprint, error) {
	pool, err := get[nodePool](ctx, p.client, NodePoolKind, name)
	if apierrors.IsNotFound(err) {
		return &blueprint{nodePool: nodePool{ObjectMeta: metav1.ObjectMeta{Name: name}}, defect: defectMissing}, nil
	}
	if err != nil {
		return nil, err
	}
	b, ref := &blueprint{nodePool: *pool}, pool.Spec.Template.Spec.NodeClassRef
	class, err := p.getClass(ctx, ref)
	switch {
	case apierrors.IsNotFound(err), meta.IsNoMatchError(err):
		b.defect = fmt.Sprintf("refers to the missing %s %s", ref.Kind, ref.Name)
	case apierrors.IsForbidden(err): // The chart has permissions only for the node classes of AWS.
	case err != nil:
		return nil, err
	default:
		b.class = *class
	}
	if ready := meta.FindStatusCondition(b.class.Status.Conditions, conditionReady); ready != nil && ready.Status == metav1.ConditionFalse {
		b.defect = fmt.Sprintf("waits for its %s %s to become ready (%s)", ref.Kind, ref.Name, ready.Message)
	}
	if b.Spec.Replicas != nil { // Karpenter would remove every node beyond that number.
		b.defect = "has a fixed number of replicas"
	}
	if b.DeletionTimestamp != nil {
		b.defect = "is being deleted"
	}
	return b, nil
}

// recoverTemplate restores the labels and taints of a deleted NodePool from one of its NodeClaims. They still describe the nodes
// that are booting, and they show which waiting gangs the NodePool could have served.
func (b *blueprint) recoverTemplate(c *nodeClaim) {
	t := &b.Spec.Template
	t.Spec = claimSpec{NodeClassRef: c.Spec.NodeClassRef, Taints: c.Spec.Taints, StartupTaints: c.Spec.StartupTaints}
	t.Metadata.Labels = maps.Clone(c.Labels)
	maps.DeleteFunc(t.Metadata.Labels, func(key, _ string) bool { return b.isSetByKarpenter(cmp.Or(aliases[key], key)) })
}

// zones returns the sorted zones in which nodes of a group can be launched. The subnets of the node class say which zones exist.
// If it has none, the configuration or the NodePool has to name them.
func (b *blueprint) zones(g cloud.GroupConfig) (zones []string) {
	allowed := b.requirements()
	switch subnets := b.class.Status.Subnets; {
	case len(subnets) > 0:
		for _, s := range subnets {
			if allowed.allow(map[string]string{zoneIDLabel: s.ZoneID}) {
				zones = append(zones, s.Zone)
			}
		}
	case g.Zone != "":
		zones = []string{g.Zone}
	default:
		zones = allowed.values(corev1.LabelTopologyZone)
	}
	slices.Sort(zones)
	return slices.DeleteFunc(slices.Compact(zones), func(zone string) bool {
		return g.Zone != "" && zone != g.Zone || !allowed.allow(map[string]string{corev1.LabelTopologyZone: zone})
	})
}

// template describes a new node of a group.
func (b *blueprint) template(g cloud.GroupConfig) cloud.NodeTemplate {
	t := b.class.Spec.Kubelet.applyTo(g.Pool.Template, g.Pool.InstanceType)
	t.Labels = b.claimLabels()
	required := b.requirements()
	for _, r := range required {
		if values := required.values(r.Key); len(values) == 1 {
			t.Labels[r.Key] = values[0]
		}
	}
	maps.Copy(t.Labels, b.instanceLabels(g.Pool.Market))
	if zones := b.zones(g); len(zones) == 1 {
		maps.Copy(t.Labels, b.zoneLabels(g, zones[0]))
	} else {
		t.ZoneLabels = map[string]map[string]string{}
		for _, zone := range zones {
			t.ZoneLabels[zone] = b.zoneLabels(g, zone)
		}
	}
	for _, taint := range b.Spec.Template.Spec.Taints {
		t.Taints = append(t.Taints, cloud.Taint{Key: taint.Key, Value: taint.Value, Effect: string(taint.Effect)})
	}
	for _, taint := range b.Spec.Template.Spec.StartupTaints {
		t.StartupTaints = append(t.StartupTaints, taint.Key)
	}
	t.Resources = map[string]string{string(corev1.ResourceEphemeralStorage): fmt.Sprintf("%dGi", b.storageGiB(g.Pool.InstanceType))}
	if count, _ := b.class.efas(g.Pool.InstanceType); count > 0 {
		t.Resources[catalog.EFAResource] = fmt.Sprint(count)
	}
	return t
}

// version returns a string that changes whenever new nodes may offer different resources than earlier nodes.
func (b *blueprint) version() string {
	return fmt.Sprintf("%s/%d", b.Annotations[poolHashAnnotation], b.class.Generation)
}

// storageGiB estimates the allocatable ephemeral storage from the largest volume, or from the local disks if they are used instead.
func (b *blueprint) storageGiB(instanceType string) int64 {
	listed, _ := catalog.Lookup(instanceType)
	volume, local := b.volumeGiB(), listed.LocalNVMeGB*1e9>>30
	switch {
	case b.isAutoMode():
		volume = max(volume, local)
	case b.class.Spec.InstanceStorePolicy == "RAID0" && local > 0:
		volume = local
	}
	// The kubelet keeps 10 % free and reserves 1 GiB. The file system takes less than 1 %.
	return max(0, volume*89/100-1)
}

// volumeGiB returns the size of the largest EBS volume of a node.
func (b *blueprint) volumeGiB() int64 {
	const ofKarpenter, ofAutoMode = 20, 80 // These are the defaults.
	if size, err := resource.ParseQuantity(b.class.Spec.EphemeralStorage.Size); err == nil {
		return size.Value() >> 30
	}
	if b.isAutoMode() {
		return ofAutoMode
	}
	volume := int64(ofKarpenter)
	for _, m := range b.class.Spec.BlockDeviceMappings {
		if size, err := resource.ParseQuantity(m.EBS.VolumeSize); err == nil {
			volume = max(volume, size.Value()>>30)
		}
	}
	return volume
}
