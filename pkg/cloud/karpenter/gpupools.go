package karpenter

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// GPUPool is a NodePool from which Karpenter adds nodes with GPUs for pending pods.
type GPUPool struct{ nodePool }

// ListGPUPools returns the GPU NodePools of a cluster, which need not have Karpenter.
func ListGPUPools(ctx context.Context, c client.Reader) (pools []GPUPool, err error) {
	all, err := listPools(ctx, c)
	for _, p := range all {
		if followsPods := p.Spec.Replicas == nil && p.DeletionTimestamp == nil; followsPods && p.offersGPUs() {
			pools = append(pools, GPUPool{p})
		}
	}
	return pools, err
}

// ImageVolumes returns the size in GiB of the volume for images, by the name of each EC2NodeClass whose nodes are likely to run Ray. These
// are the nodes with GPUs or without taints. Classes that use local disks or that cannot be read are left out.
func ImageVolumes(ctx context.Context, c client.Reader) (map[string]int64, error) {
	pools, err := listPools(ctx, c)
	sizes := map[string]int64{}
	for _, p := range pools {
		ref := p.Spec.Template.Spec.NodeClassRef
		if mayRunRay := p.offersGPUs() || len(p.Spec.Template.Spec.Taints) == 0; !mayRunRay || ref.Kind != "EC2NodeClass" {
			continue
		}
		class, err := get[nodeClass](ctx, c, schema.GroupVersionKind{Group: ref.Group, Version: "v1", Kind: ref.Kind}, ref.Name)
		if err == nil && class.Spec.InstanceStorePolicy == "" {
			sizes[ref.Name] = (&blueprint{nodePool: p, class: *class}).volumeGiB()
		}
	}
	return sizes, err
}

func listPools(ctx context.Context, c client.Reader) (pools []nodePool, err error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(NodePoolKind.GroupVersion().WithKind("NodePoolList"))
	if err := c.List(ctx, list); client.IgnoreNotFound(err) != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list NodePools: %w", err)
	}
	for _, u := range list.Items {
		var p nodePool
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &p); err != nil {
			return nil, fmt.Errorf("read NodePool %s: %w", u.GetName(), err)
		}
		pools = append(pools, p)
	}
	return pools, nil
}

// offersGPUs also goes by the limits and taints, because the catalog may lack the NodePool's instance types.
func (p *nodePool) offersGPUs() bool {
	if limit, isSet := p.Spec.Limits[v1alpha1.GPUResource]; isSet {
		return !limit.IsZero()
	}
	return len(p.markets("")) > 0 ||
		slices.ContainsFunc(p.Spec.Template.Spec.Taints, func(t corev1.Taint) bool { return t.Key == v1alpha1.GPUResource })
}

// HasTaint reports whether the NodePool keeps pods away that do not ask for its nodes.
func (p *GPUPool) HasTaint() bool {
	return slices.ContainsFunc(p.Spec.Template.Spec.Taints, func(t corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule })
}

// MayMatch reports whether a node of the NodePool can have all labels of a node selector.
func (p *GPUPool) MayMatch(selector map[string]string) bool {
	all := p.requirements().with(nodePoolLabel, p.Name)
	for key := range selector {
		if !all.restrict(key) && !p.isSetByKarpenter(key) {
			return false
		}
	}
	if instanceType := selector[corev1.LabelInstanceTypeStable]; instanceType != "" && !all.restrict(corev1.LabelInstanceTypeStable) &&
		!slices.ContainsFunc(p.markets(""), func(m cloud.Market) bool { return m.InstanceType == instanceType }) {
		return false
	}
	return all.allow(selector)
}
