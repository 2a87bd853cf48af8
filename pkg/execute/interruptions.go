package execute

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// WatchInterruptions taints the nodes of instances that the cloud is going to terminate, until ctx is done. The next
// plan evicts their pods. Unlike the other methods, it runs beside the execution of plans.
func (e *Executor) WatchInterruptions(ctx context.Context, source cloud.InterruptionSource) error {
	for ctx.Err() == nil {
		e.retry(ctx, func() error {
			return source.ReceiveInterruptions(ctx, e.handleInterruption)
		}, "Failed to receive interruption notices; will retry")
	}
	return nil
}

// handleInterruption taints the nodes of the instances. The queue may have notices for instances of other clusters.
func (e *Executor) handleInterruption(ctx context.Context, i cloud.Interruption) error {
	var later error
	for _, instance := range i.Instances {
		node := e.Cache.NodeOf(instance)
		if node == "" {
			if e.isRunningInstance(instance) {
				later = cloud.ErrNotYet
			}
			continue
		}
		if i.Kind == cloud.RebalanceRecommendation && !e.EvictOnRebalanceRecommendation {
			e.event(nodeRef(node), "Normal", "RebalanceRecommendation",
				"The cloud may interrupt instance "+instance+"; its pods keep running")
			continue
		}
		if i.At.After(e.Now()) {
			if err := e.announceMaintenance(ctx, node, i.At); err != nil {
				return err
			}
			continue
		}
		err := setTaint(ctx, e.Kube, node, corev1.Taint{
			Key:    v1alpha1.InterruptionTaint,
			Value:  i.Kind,
			Effect: corev1.TaintEffectNoSchedule,
		}, true)
		if err != nil {
			return err
		}
		e.Log.Info("Instance will be interrupted", "node", node, "instance", instance, "notice", i.Kind)
		e.event(nodeRef(node), "Warning", "Interruption",
			fmt.Sprintf("The cloud will interrupt instance %s (%s)", instance, i.Kind))
	}
	if later == nil {
		metrics.RecordInterruption(i.Kind)
	}
	return later
}

// isRunningInstance reports whether a node group has an instance that is not terminating.
func (e *Executor) isRunningInstance(id string) bool {
	return slices.ContainsFunc(e.Cache.Groups(), func(g cloud.NodeGroup) bool {
		return slices.ContainsFunc(g.Instances, func(i cloud.Instance) bool { return i.ID == id && !i.Terminating })
	})
}

// announceMaintenance records on a node when its instance is stopped. Its pods run until shortly before.
func (e *Executor) announceMaintenance(ctx context.Context, node string, at time.Time) error {
	text := at.UTC().Format(time.RFC3339)
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, v1alpha1.MaintenanceAnnotation, text)
	_, err := e.Kube.CoreV1().Nodes().Patch(ctx, node, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("annotate node %s with the time of its maintenance: %w", node, err)
	}
	e.event(nodeRef(node), "Warning", "Interruption", "The cloud has scheduled maintenance of its instance for "+text)
	return nil
}

// nodeRef refers to a node as the kubelet does in its events.
func nodeRef(name string) snapshot.ObjectRef {
	return snapshot.ObjectRef{APIVersion: "v1", Kind: "Node", Name: name, UID: name}
}
