package fakeautoscaler

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	v1 "k8s.io/autoscaler/cluster-autoscaler/apis/provisioningrequest/autoscaling.x-k8s.io/v1"
	"k8s.io/component-helpers/resource"
	corev1helpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"
)

// snapshot is the cluster at the start of a cycle, and the changes of the cycle.
type snapshot struct {
	requests []v1.ProvisioningRequest // oldest first
	pods     []corev1.Pod             // by namespace and name
	nodes    []*nodeInfo              // including those that boot
}

// nodeInfo is a node with its free resources.
type nodeInfo struct {
	node  *corev1.Node
	group *group // nil for nodes of other groups
	free  corev1.ResourceList
	pods  []string // bound or placed
}

func (a *Autoscaler) takeSnapshot(ctx context.Context) (*snapshot, error) {
	s := &snapshot{}
	requests := &v1.ProvisioningRequestList{}
	if err := a.client.List(ctx, requests); err != nil {
		return nil, fmt.Errorf("list ProvisioningRequests: %w", err)
	}
	s.requests = requests.Items
	slices.SortFunc(s.requests, func(x, y v1.ProvisioningRequest) int {
		return cmp.Or(x.CreationTimestamp.Compare(y.CreationTimestamp.Time), cmp.Compare(x.Name, y.Name))
	})
	pods, err := a.kube.CoreV1().Pods("").List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	s.pods = pods.Items
	nodes, err := a.kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	there := map[string]bool{}
	for k := range nodes.Items {
		n := &nodes.Items[k]
		there[n.Name] = true
		p := &nodeInfo{node: n, group: a.groupOf(n.Labels), free: n.Status.Allocatable.DeepCopy()}
		if p.group != nil {
			delete(p.group.coming, n.Name)
			// Use the node as it will be after it has booted.
			p.node = n.DeepCopy()
			p.node.Spec.Taints = slices.Clone(p.group.Taints)
			p.free = p.group.Allocatable.DeepCopy()
		}
		s.nodes = append(s.nodes, p)
	}
	for _, g := range a.groups {
		for name := range g.coming {
			s.nodes = append(s.nodes, &nodeInfo{node: g.template(name), group: g, free: g.Allocatable.DeepCopy()})
		}
	}
	slices.SortFunc(s.nodes, func(x, y *nodeInfo) int { return cmp.Compare(x.node.Name, y.node.Name) })
	for k := range s.pods {
		pod := &s.pods[k]
		on := pod.Spec.NodeName
		if !a.options.Karpenter {
			on = cmp.Or(on, pod.Status.NominatedNodeName)
		}
		for _, p := range s.nodes {
			if p.node.Name == on && there[on] {
				p.add(pod)
			}
		}
	}
	return s, nil
}

// groupOf returns the group of a node with some labels. The caller holds the lock.
func (a *Autoscaler) groupOf(labels map[string]string) *group {
	for _, g := range a.groups {
		all := true
		for key, value := range g.Labels {
			all = all && labels[key] == value
		}
		if all {
			return g
		}
	}
	return nil
}

// fits reports whether a pod fits on a node.
func (p *nodeInfo) fits(pod *corev1.Pod) bool {
	match, err := nodeaffinity.GetRequiredNodeAffinity(pod).Match(p.node)
	if err != nil || !match || p.node.Spec.Unschedulable {
		return false
	}
	if _, taint := corev1helpers.FindMatchingUntoleratedTaint(klog.Background(),
		p.node.Spec.Taints, pod.Spec.Tolerations, func(t *corev1.Taint) bool {
			return t.Effect != corev1.TaintEffectPreferNoSchedule
		}, false); taint {
		return false
	}
	for name, want := range resource.PodRequests(pod, resource.PodResourcesOptions{}) {
		if have := p.free[name]; have.Cmp(want) < 0 {
			return false
		}
	}
	return true
}

func (p *nodeInfo) add(pod *corev1.Pod) {
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return
	}
	for name, want := range resource.PodRequests(pod, resource.PodResourcesOptions{}) {
		have := p.free[name]
		have.Sub(want)
		p.free[name] = have
	}
	p.pods = append(p.pods, pod.Namespace+"/"+pod.Name)
}

// schedule places pods on nodes, and returns those that do not fit.
func (s *snapshot) schedule(pods []*corev1.Pod) (unplaced []*corev1.Pod) {
	for _, pod := range pods {
		k := slices.IndexFunc(s.nodes, func(p *nodeInfo) bool { return p.fits(pod) })
		if k < 0 {
			unplaced = append(unplaced, pod)
			continue
		}
		s.nodes[k].add(pod)
	}
	return unplaced
}

// findGroup returns the first group that can run all pods on new nodes, and the number of these nodes. The group is nil
// if there is none.
func (a *Autoscaler) findGroup(s *snapshot, pods []*corev1.Pod) (*group, int) {
	for _, g := range a.groups {
		have := 0
		for _, p := range s.nodes {
			if p.group == g {
				have++
			}
		}
		if n, all := g.nodesFor(pods); all && have+n <= g.Max {
			return g, n
		}
	}
	return nil, 0
}

// nodesFor returns how many new nodes the pods need, and whether all of them fit.
func (g *group) nodesFor(pods []*corev1.Pod) (n int, all bool) {
	added := &snapshot{}
	for _, pod := range pods {
		if added.schedule([]*corev1.Pod{pod}) == nil {
			continue
		}
		p := &nodeInfo{node: g.template("new"), group: g, free: g.Allocatable.DeepCopy()}
		if !p.fits(pod) {
			return 0, false
		}
		p.add(pod)
		added.nodes = append(added.nodes, p)
	}
	return len(added.nodes), true
}
