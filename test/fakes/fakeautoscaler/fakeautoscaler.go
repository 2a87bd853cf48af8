package fakeautoscaler

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Options configure an Autoscaler. The durations are minutes in a real cluster and seconds in a test.
type Options struct {
	Scan            time.Duration // Scan is the time between two cycles.
	ReservationTime time.Duration // ReservationTime is how long a provisioned request keeps its capacity.
	Retry           time.Duration // Retry is the pause before a request without capacity is retried. It doubles each time.
	Idle            time.Duration // Idle is how long a node may be idle before it is removed.
	// NewGPUPods is how old the oldest unschedulable pod with GPUs must be before Cluster Autoscaler adds nodes for
	// any. It expects more of them.
	NewGPUPods time.Duration
	Karpenter  bool // Karpenter ignores ProvisioningRequests, and treats nodes with nominated pods as idle.
}

// Group is a node group.
type Group struct {
	Name        string
	Labels      map[string]string
	Taints      []corev1.Taint
	Allocatable corev1.ResourceList
	Max         int // maximum number of nodes
	// Available is how many instances the cloud can launch. Requests for more succeed, but their instances never start,
	// and the autoscaler waits for them. Negative: unlimited.
	Available int
	Boot      time.Duration // Boot is the time until a node exists. It is multiplied by the number of booting nodes.
	GPU       time.Duration // GPU is the time from then until the node advertises its GPUs.
}

// Autoscaler adds and removes nodes while it runs.
type Autoscaler struct {
	options Options
	groups  []*group
	kube    kubernetes.Interface
	client  client.Client
	log     *slog.Logger

	mu            sync.Mutex
	unschedulable map[string]bool // pods that it has seen as unschedulable, by namespace/name
	retry         map[string]time.Duration

	// provisioned has the UIDs of the ProvisioningRequests for which it has tried to write the condition Provisioned.
	provisioned map[string]bool

	idle    map[string]time.Time // by node
	removed []string
	booting sync.WaitGroup
}

// group is a node group and its state.
type group struct {
	Group

	serial    int
	requested int             // nodes requested from the cloud, in total
	coming    map[string]bool // nodes that were requested and do not exist yet
}

// New returns an autoscaler. The scheme of the client must have ProvisioningRequests.
func New(kube kubernetes.Interface, c client.Client, options Options, log *slog.Logger, groups ...Group) *Autoscaler {
	a := &Autoscaler{options: options, kube: kube, client: c, log: log,
		unschedulable: map[string]bool{}, retry: map[string]time.Duration{},
		provisioned: map[string]bool{}, idle: map[string]time.Time{}}
	for _, g := range groups {
		a.groups = append(a.groups, &group{Group: g, coming: map[string]bool{}})
	}
	return a
}

// Run runs cycles until ctx ends.
func (a *Autoscaler) Run(ctx context.Context) {
	defer a.booting.Wait()
	tick := time.NewTicker(a.options.Scan)
	defer tick.Stop()
	for {
		if err := a.loop(ctx); err != nil && ctx.Err() == nil {
			a.log.Warn("Cycle failed", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// loop runs one cycle: ProvisioningRequests, then unschedulable pods, then idle nodes.
func (a *Autoscaler) loop(ctx context.Context) error {
	s, err := a.takeSnapshot(ctx)
	if err != nil {
		return err
	}
	if !a.options.Karpenter {
		if err := a.expireReservations(ctx, s); err != nil {
			return err
		}
		a.reserve(ctx, s)
		if err := a.nextRequest(ctx, s); err != nil {
			return err
		}
	}
	a.scaleUpForPods(ctx, s)
	return a.removeIdle(ctx, s)
}

// RequestedNodes returns how many nodes of a group were requested from the cloud in total.
func (a *Autoscaler) RequestedNodes(name string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, g := range a.groups {
		if g.Name == name {
			return g.requested
		}
	}
	return 0
}

// SawUnschedulable reports whether the autoscaler has ever tried to add nodes for a pod.
func (a *Autoscaler) SawUnschedulable(namespace, pod string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.unschedulable[namespace+"/"+pod]
}

// Removed returns the names of the removed nodes.
func (a *Autoscaler) Removed() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.removed)
}
