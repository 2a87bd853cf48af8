package execute

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

const (
	// maxTerminations is the number of instances that one call of Auto Scaling terminates.
	maxTerminations = 100
	// terminationRetryInterval is the time after an error until more instances of the node group may be terminated.
	terminationRetryInterval = 10 * time.Second
)

// startTerminations drains and terminates instances of one node group in the background, in one batch. What exceeds the
// batch, or is requested while another one is running, is left to the next plans.
func (e *Executor) startTerminations(ctx context.Context, group string, steps []plan.TerminateNode) {
	e.startUnlessRunning("terminate instances of "+group, func() {
		if err := e.terminate(ctx, group, steps[:min(len(steps), maxTerminations)]); err != nil && ctx.Err() == nil {
			e.Log.Error(err, "Failed to terminate instances", "nodeGroup", group)
			clock.Sleep(ctx, terminationRetryInterval)
		}
	})
}

func (e *Executor) terminate(ctx context.Context, group string, steps []plan.TerminateNode) error {
	g := e.Cache.NodeGroup(group)
	if g == nil {
		return fmt.Errorf("terminate instances of %s: the node group is not configured", group)
	}
	var unregistered []string
	for _, s := range steps {
		if s.Node == "" {
			unregistered = append(unregistered, s.Instance)
		}
	}
	nodes, err := e.nodesOf(ctx, unregistered)
	if err != nil {
		return err
	}
	steps = slices.DeleteFunc(slices.Clone(steps), func(s plan.TerminateNode) bool {
		return s.Node == "" && nodes[s.Instance] != "" // it has registered since the plan was made
	})
	terminated, err := e.drainAndTerminate(ctx, g, steps)
	for _, s := range terminated {
		e.Log.Info("Terminated instance", "node", s.Node,
			"instance", s.Instance, "nodeGroup", group, "reason", s.Reason)
		if s.Node != "" {
			e.event(snapshot.ObjectRef{
				APIVersion: "v1",
				Kind:       "Node",
				Name:       s.Node,
				UID:        s.Node,
			}, "Normal", "ScaleDown",
				fmt.Sprintf("Terminated instance %s: %s", s.Instance, s.Reason))
		}
	}
	if len(terminated) > 0 {
		e.observe(ctx)
	}
	return err
}

// nodesOf returns the nodes that instances have registered as, by instance ID. It looks for those that the cache does
// not have in the API server, because informers may be late, and pods may already run there.
func (e *Executor) nodesOf(ctx context.Context, instances []string) (map[string]string, error) {
	nodes := map[string]string{}
	for _, id := range instances {
		if node := e.Cache.NodeOf(id); node != "" {
			nodes[id] = node
		}
	}
	if len(nodes) == len(instances) {
		return nodes, nil
	}
	list, err := e.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list the nodes of instances to terminate: %w", err)
	}
	for k := range list.Items {
		if id := state.InstanceID(list.Items[k].Spec.ProviderID); slices.Contains(instances, id) {
			nodes[id] = list.Items[k].Name
		}
	}
	return nodes, nil
}

// drainAndTerminate drains the nodes of one group in parallel, and terminates the instances of those that are unused.
// It returns the steps whose instances are terminated.
func (e *Executor) drainAndTerminate(
	ctx context.Context, g *v1alpha1.NodeGroup, steps []plan.TerminateNode,
) (terminated []plan.TerminateNode, err error) {
	for _, s := range steps {
		if e.Cache.NodeOf(s.Instance) == "" {
			e.Cache.AssumeTerminating(s.Instance, e.Now())
		}
	}
	defer func() {
		for _, s := range steps {
			if !slices.Contains(terminated, s) {
				e.Cache.ForgetTerminating(s.Instance)
			}
		}
	}()
	var group errgroup.Group
	group.SetLimit(maxParallelWrites)
	var mu sync.Mutex
	var errs []error
	for _, s := range steps {
		group.Go(func() error {
			drained := e.Cache.NodeOf(s.Instance) == "" // it may have registered while the nodes were listed
			var err error
			if s.Node != "" {
				drained, err = e.drain(ctx, s)
			}
			mu.Lock()
			defer mu.Unlock()
			errs = append(errs, err)
			if drained {
				terminated = append(terminated, s)
			}
			return nil
		})
	}
	_ = group.Wait() // errors are collected
	if len(terminated) == 0 {
		return nil, errors.Join(errs...)
	}
	slices.SortFunc(terminated, func(x, y plan.TerminateNode) int { return strings.Compare(x.Instance, y.Instance) })
	var instances []string
	for _, s := range terminated {
		instances = append(instances, s.Instance)
	}
	err = guard.Run("terminate instances of "+g.Name, func() error {
		return e.Providers[g.Provider].Terminate(ctx, state.GroupConfig(*g), instances)
	})
	if err != nil {
		for _, s := range terminated {
			if s.Node != "" {
				e.removeDrainingTaint(ctx, s.Node)
			}
		}
		return nil, errors.Join(append(errs, err)...)
	}
	return terminated, errors.Join(errs...)
}

// drainTimeout limits the calls that drain a node. The rest of its batch waits for them with the draining taint.
const drainTimeout = 20 * time.Second

// drain taints the node of a step, and checks that its reason still holds. It returns false, without the taint, if the
// node is in use, or can be used by now.
func (e *Executor) drain(ctx context.Context, s plan.TerminateNode) (bool, error) {
	callCtx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	e.Cache.AssumeDraining(s.Node, true)
	obstacle, err := guard.Get("drain node "+s.Node, func() (string, error) {
		if err := SetDrainingTaint(callCtx, e.Kube, s.Node, true); err != nil {
			return "", err
		}
		return e.nodeInUse(callCtx, s.Node)
	})
	if e.Cache.IsBindingTo(s.Node) { // it may wait for the holder of a shared GPU
		obstacle = "a pod is being bound to it"
	}
	if s.Unusable && e.Cache.IsUsable(s.Node) {
		obstacle = "the node has become usable"
	}
	if err == nil && obstacle == "" {
		return true, nil
	}
	if obstacle != "" {
		e.Log.Info("Canceled scale-down", "node", s.Node, "reason", obstacle)
	}
	e.removeDrainingTaint(ctx, s.Node) // after an error, it may have been set
	if err != nil {
		return false, fmt.Errorf("drain node %s: %w", s.Node, err)
	}
	return false, nil
}

// nodeInUse reads from the API server what keeps a node from being terminated: a pod, or an annotation of
// the node or of one of its own pods. It returns "" if there is nothing.
func (e *Executor) nodeInUse(ctx context.Context, node string) (string, error) {
	n, err := e.Kube.CoreV1().Nodes().Get(ctx, node, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("get node %s: %w", node, err)
	case state.ScaleDownDisabledBy(n) != "":
		return state.ScaleDownDisabledBy(n), nil
	}
	pods, err := e.Kube.CoreV1().Pods("").List(ctx, metav1.ListOptions{
		FieldSelector: fields.OneTermEqualSelector("spec.nodeName", node).String(),
	})
	if err != nil {
		return "", fmt.Errorf("list pods of node %s: %w", node, err)
	}
	for _, p := range pods.Items {
		finished := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
		if finished || e.Cache.BelongsToNode(&p) && p.Annotations[v1alpha1.DoNotDisruptAnnotation] != "true" {
			continue
		}
		return "pod " + p.Namespace + "/" + p.Name, nil
	}
	return "", nil
}

// removeDrainingTaint makes a node schedulable again, and retries until that succeeds.
func (e *Executor) removeDrainingTaint(ctx context.Context, node string) {
	if e.retry(ctx, func() error { return SetDrainingTaint(ctx, e.Kube, node, false) },
		"Failed to remove draining taint; will retry", "node", node) {
		e.Cache.AssumeDraining(node, false)
	}
}

// RemoveDrainingTaints removes the draining taints that a previous leader left behind. It must be called
// before the first plan is executed.
func (e *Executor) RemoveDrainingTaints(ctx context.Context) error {
	for _, node := range e.Cache.DrainingNodes() {
		if err := SetDrainingTaint(ctx, e.Kube, node, false); err != nil {
			return err
		}
	}
	return nil
}

// SetDrainingTaint adds or removes the taint that keeps new pods from a node whose instance is about to be terminated.
func SetDrainingTaint(ctx context.Context, kube kubernetes.Interface, node string, draining bool) error {
	return setTaint(ctx, kube, node, corev1.Taint{
		Key:    v1alpha1.DrainingTaint,
		Effect: corev1.TaintEffectNoSchedule,
	}, draining)
}

// setTaint adds or removes a taint of capmgr. The patch replaces the whole list of taints and is guarded by the
// resource version, because other controllers write the list as well.
func setTaint(ctx context.Context, kube kubernetes.Interface, node string, taint corev1.Taint, present bool) error {
	const maxConflicts = 5
	nodes := kube.CoreV1().Nodes()
	for range maxConflicts {
		n, err := nodes.Get(ctx, node, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("get node %s: %w", node, err)
		}
		taints := slices.DeleteFunc(slices.Clone(n.Spec.Taints), func(t corev1.Taint) bool {
			return t.Key == taint.Key
		})
		if present {
			taints = append(taints, taint)
		}
		data, err := json.Marshal(map[string]any{
			"metadata": map[string]any{"resourceVersion": n.ResourceVersion},
			"spec":     map[string]any{"taints": taints},
		})
		if err != nil {
			return fmt.Errorf("encode taints of node %s: %w", node, err)
		}
		_, err = nodes.Patch(ctx, node, types.MergePatchType, data, metav1.PatchOptions{})
		if err == nil || apierrors.IsNotFound(err) {
			return nil
		}
		if !apierrors.IsConflict(err) {
			return fmt.Errorf("patch taints of node %s: %w", node, err)
		}
	}
	return fmt.Errorf("patch taints of node %s: %d conflicts in a row", node, maxConflicts)
}
