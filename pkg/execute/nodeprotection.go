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
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute/marks"
)

// nodeProtector keeps external autoscalers from removing the nodes that a waiting gang needs: the nodes that have registered
// for its open request, and the existing nodes that it will also use. These nodes stay empty until the last one is ready, and
// Karpenter removes empty nodes within seconds.
type nodeProtector struct {
	*environment
	kube kubernetes.Interface

	// held has the HeldNodes of the last plan. It is nil only before the first plan.
	held map[string]string
}

// setHeld records the existing nodes that gangs need in addition to their new nodes.
func (p *nodeProtector) setHeld(nodes map[string]string) {
	p.held = map[string]string{}
	maps.Copy(p.held, nodes)
}

// reconcile adds and removes the annotations that protect nodes.
func (p *nodeProtector) reconcile(ctx context.Context) {
	protected, wanted := p.cache.ProtectedNodes(), maps.Clone(p.held)
	if wanted == nil { // Until the first plan says which nodes are needed, every protected node stays protected.
		wanted = maps.Clone(protected)
	}
	for _, d := range p.cache.PendingLaunches() {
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
		p.tasks.start("protect "+node, func() {
			if err := p.setProtection(ctx, node, request); err != nil && ctx.Err() == nil {
				p.log.Error(err, "Failed to update scale-down protection annotations", "node", node, "request", request)
			}
		})
	}
}

// setProtection protects a node for a request, or removes its protection if request is empty. If the node has changed
// meanwhile, the next call of reconcile tries again.
func (p *nodeProtector) setProtection(ctx context.Context, name, request string) error {
	nodes := p.kube.CoreV1().Nodes()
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

// protectionAnnotations returns the annotations for a merge patch, in which a nil value removes the annotation. It only removes
// annotations that capmgr has added.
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
