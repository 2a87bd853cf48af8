package fakekarpenter

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// reconcileClaims takes the next step for each NodeClaim, as in pkg/controllers/nodeclaim/lifecycle/controller.go.
func (o *Operator) reconcileClaims(ctx context.Context) error {
	classes, err := listAll[nodeClass](ctx, o.client, "karpenter.kwok.sh/v1alpha1", "KWOKNodeClass")
	if err != nil {
		return err
	}
	claims, err := listAll[nodeClaim](ctx, o.client, apiVersion, "NodeClaim")
	for _, c := range claims {
		hasBooted := slices.ContainsFunc(classes, func(class nodeClass) bool {
			return class.Name == c.Spec.NodeClassRef["name"] && time.Since(c.CreationTimestamp.Time) >= class.Spec.NodeRegistrationDelay.Duration
		})
		switch {
		case c.DeletionTimestamp != nil:
			err = errors.Join(err, o.terminate(ctx, &c))
		case c.Status.ProviderID == "":
			err = errors.Join(err, o.launch(ctx, &c))
		case c.Status.NodeName == "" && hasBooted:
			err = errors.Join(err, o.register(ctx, &c))
		}
	}
	return err
}

func (o *Operator) launch(ctx context.Context, c *nodeClaim) error {
	node := o.nodeOf(c)
	c.Finalizers, c.Labels = []string{"karpenter.sh/termination"}, node.Labels
	c.Status.ProviderID, c.Status.Capacity = node.Spec.ProviderID, node.Status.Capacity
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: "Launched", Status: metav1.ConditionTrue, Reason: "Launched"})
	return o.save(ctx, c)
}

func (o *Operator) register(ctx context.Context, c *nodeClaim) error {
	if err := o.client.Create(ctx, o.nodeOf(c)); client.IgnoreAlreadyExists(err) != nil {
		return err
	}
	c.Status.NodeName = c.Name
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: "Registered", Status: metav1.ConditionTrue, Reason: "Registered"})
	return o.save(ctx, c)
}

// terminate removes a node and its pods. Unlike Karpenter, it does not wait for pods that must not be disrupted.
func (o *Operator) terminate(ctx context.Context, c *nodeClaim) error {
	if err := o.client.Delete(ctx, o.nodeOf(c)); client.IgnoreNotFound(err) != nil {
		return err
	}
	pods := &corev1.PodList{}
	if err := o.client.List(ctx, pods, client.MatchingFields{"spec.nodeName": c.Name}); err != nil {
		return err
	}
	for _, p := range pods.Items {
		if err := o.client.Delete(ctx, &p, client.GracePeriodSeconds(0)); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	c.Finalizers = nil
	return o.save(ctx, c)
}

// nodeOf returns the node of a NodeClaim, with the labels of kwok/cloudprovider/cloudprovider.go and the reserved resources of
// kwok/cloudprovider/helpers.go.
func (o *Operator) nodeOf(c *nodeClaim) *corev1.Node {
	labels := map[string]string{corev1.LabelHostname: c.Name, corev1.LabelOSStable: "linux", corev1.LabelArchStable: "amd64"}
	maps.Copy(labels, c.Labels)
	for _, r := range c.Spec.Requirements {
		if r.Operator == corev1.NodeSelectorOpIn {
			labels[r.Key] = r.Values[0]
		}
	}
	capacity := corev1.ResourceList{corev1.ResourcePods: resource.MustParse("110")}
	maps.Copy(capacity, o.capacity[labels[corev1.LabelInstanceTypeStable]])
	allocatable := capacity.DeepCopy()
	subtract(allocatable, corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("10Mi")})
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: c.Name, Labels: labels, Annotations: maps.Clone(c.Annotations)},
		Spec:       corev1.NodeSpec{ProviderID: "kwok://" + c.Name, Taints: slices.Clone(c.Spec.Taints)},
		Status:     corev1.NodeStatus{Capacity: capacity, Allocatable: allocatable},
	}
}

func subtract(from, amounts corev1.ResourceList) {
	for name, amount := range amounts {
		left := from[name]
		left.Sub(amount)
		from[name] = left
	}
}
