package fakekarpenter

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/resource"
	corev1helpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"
)

// provision creates NodeClaims for unschedulable pods, as in pkg/controllers/provisioning/scheduling/scheduler.go. It knows neither
// gangs nor schedulers. A pod gets no node if it fits on one that exists or boots, whoever that node was meant for.
func (o *Operator) provision(ctx context.Context) error {
	pods := &corev1.PodList{}
	if err := o.client.List(ctx, pods); err != nil {
		return fmt.Errorf("list pods: %w", err)
	}
	pending := slices.DeleteFunc(slices.Clone(pods.Items), func(p corev1.Pod) bool { return !isProvisionable(&p) })
	if len(pending) == 0 {
		return nil
	}
	nodes, err := o.freeCapacity(ctx, pods.Items)
	if err != nil {
		return err
	}
	pools, err := listAll[nodePool](ctx, o.client, apiVersion, "NodePool")
	if err != nil {
		return err
	}
	// Without weights, the last name wins, and not the lowest price. See OrderByWeight in pkg/utils/nodepool/nodepool.go.
	slices.SortFunc(pools, func(a, b nodePool) int { return cmp.Compare(b.Name, a.Name) })
	slices.SortStableFunc(pending, largestFirst)
	for _, pod := range pending {
		if k := slices.IndexFunc(nodes, func(n *corev1.Node) bool { return fits(&pod, n) }); k >= 0 {
			subtract(nodes[k].Status.Allocatable, requests(&pod))
			continue
		}
		k := slices.IndexFunc(pools, func(p nodePool) bool { return fits(&pod, o.nodeOf(p.newClaim())) })
		if k < 0 {
			continue
		}
		claim := pools[k].newClaim()
		if err := o.save(ctx, claim); err != nil {
			return err
		}
		node := o.nodeOf(claim)
		subtract(node.Status.Allocatable, requests(&pod))
		nodes = append(nodes, node)
	}
	return nil
}

// isProvisionable follows IsProvisionable in pkg/utils/pod/scheduling.go. Any nomination hides a pod, even if the node does not exist.
func isProvisionable(p *corev1.Pod) bool {
	isUnschedulable := slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable
	})
	belongsToNode := slices.ContainsFunc(p.OwnerReferences, func(r metav1.OwnerReference) bool { return r.Kind == "DaemonSet" || r.Kind == "Node" })
	return isUnschedulable && p.Spec.NodeName == "" && p.Status.NominatedNodeName == "" && !belongsToNode
}

// freeCapacity returns the nodes that exist or boot, with the requests of their pods subtracted from their allocatable resources. As in
// pkg/controllers/state/statenode.go, a node that is not ready yet is described by its NodeClaim, and nominated pods take no room.
func (o *Operator) freeCapacity(ctx context.Context, pods []corev1.Pod) (nodes []*corev1.Node, err error) {
	registered := &corev1.NodeList{}
	if err := o.client.List(ctx, registered); err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	for _, n := range registered.Items {
		if !slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeNotReady }) {
			nodes = append(nodes, &n)
		}
	}
	find := func(name string) int {
		return slices.IndexFunc(nodes, func(n *corev1.Node) bool { return n.Name == name })
	}
	claims, err := listAll[nodeClaim](ctx, o.client, apiVersion, "NodeClaim")
	for _, c := range claims {
		if c.DeletionTimestamp == nil && find(c.Name) < 0 {
			nodes = append(nodes, o.nodeOf(&c))
		}
	}
	for _, p := range pods {
		if k := find(p.Spec.NodeName); k >= 0 && p.Status.Phase != corev1.PodSucceeded && p.Status.Phase != corev1.PodFailed {
			subtract(nodes[k].Status.Allocatable, requests(&p))
		}
	}
	return nodes, err
}

// largestFirst is the order in pkg/controllers/provisioning/scheduling/queue.go.
func largestFirst(a, b corev1.Pod) int {
	x, y := requests(&a), requests(&b)
	return cmp.Or(y.Cpu().Cmp(*x.Cpu()), y.Memory().Cmp(*x.Memory()))
}

func (p *nodePool) newClaim() *nodeClaim {
	c := p.Spec.Template
	c.GenerateName, c.Labels = p.Name+"-", labels.Merge(c.Labels, labels.Set{"karpenter.sh/nodepool": p.Name})
	return &c
}

func fits(p *corev1.Pod, n *corev1.Node) bool {
	for name, amount := range requests(p) {
		if amount.Cmp(n.Status.Allocatable[name]) > 0 {
			return false
		}
	}
	matches, err := nodeaffinity.GetRequiredNodeAffinity(p).Match(n)
	_, isRepelled := corev1helpers.FindMatchingUntoleratedTaint(klog.Background(), n.Spec.Taints, p.Spec.Tolerations,
		func(t *corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule }, false)
	return err == nil && matches && !isRepelled
}

func requests(p *corev1.Pod) corev1.ResourceList {
	return resource.PodRequests(p, resource.PodResourcesOptions{})
}
