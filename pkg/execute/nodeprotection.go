package execute

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute/marks"
)

// protectNodes keeps external autoscalers from removing nodes that have registered for an open request, and the other
// nodes that its gang needs. They are empty until the last one is ready, and Karpenter removes empty nodes within
// seconds.
func (e *Executor) protectNodes(ctx context.Context) {
	protected, wanted := e.Cache.ProtectedNodes(), maps.Clone(e.heldNodes)
	if wanted == nil { // before the first plan, it is unknown which other nodes are needed
		wanted = maps.Clone(protected)
	}
	for _, d := range e.Cache.PendingLaunches() {
		for _, node := range d.ArrivedNodes {
			wanted[node] = keyOf(d.Request)
		}
	}
	nodes := maps.Clone(protected)
	maps.Copy(nodes, wanted)
	for _, node := range slices.Sorted(maps.Keys(nodes)) {
		request := wanted[node]
		if protected[node] == request {
			continue
		}
		e.startUnlessRunning("protect "+node, func() {
			if err := e.setNodeProtection(ctx, node, request); err != nil && ctx.Err() == nil {
				e.Log.Error(err, "Failed to update scale-down protection annotations", "node", node, "request", request)
			}
		})
	}
}

// setNodeProtection protects a node for a request; "" removes the protection. If the node has changed
// meanwhile, the next call tries again.
func (e *Executor) setNodeProtection(ctx context.Context, name, request string) error {
	nodes := e.Kube.CoreV1().Nodes()
	n, err := nodes.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("get node %s: %w", name, err)
	}
	data, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"resourceVersion": n.ResourceVersion,
		"annotations":     protectionAnnotations(n, request),
	}})
	if err != nil {
		return fmt.Errorf("encode annotations of node %s: %w", name, err)
	}
	_, err = nodes.Patch(ctx, name, types.MergePatchType, data, metav1.PatchOptions{})
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return fmt.Errorf("annotate node %s: %w", name, err)
	}
	return nil
}

// protectionAnnotations returns the annotations to change; nil removes one. Only annotations that capmgr added are
// removed.
func protectionAnnotations(n *corev1.Node, request string) map[string]any {
	added, changes := marks.AddedAnnotations(n.Annotations), map[string]any{}
	for _, key := range marks.ProtectionRecords() {
		changes[key] = nil
	}
	if request == "" {
		for _, key := range added {
			changes[key] = nil
		}
		return changes
	}
	changes[v1alpha1.CapacityRequestAnnotation] = request
	for _, key := range []string{v1alpha1.ScaleDownDisabledAnnotation, v1alpha1.DoNotDisruptAnnotation} {
		if _, ok := n.Annotations[key]; !ok {
			changes[key] = "true"
			added = append(added, key)
		}
	}
	changes[v1alpha1.AddedAnnotationsAnnotation] = strings.Join(added, ",")
	return changes
}
