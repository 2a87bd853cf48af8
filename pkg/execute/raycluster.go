package execute

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/execute/marks"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// rayClient reads and patches the objects of KubeRay. It treats them as unstructured data, which keeps the fields that
// this version of capmgr does not know.
type rayClient struct {
	client client.Client
	kube   kubernetes.Interface
	cache  *state.Cache
}

// read gets an object from the API server. It returns a staleError if the object is gone, was replaced or is being deleted.
func (c *rayClient) read(ctx context.Context, o snapshot.ObjectRef) (*unstructured.Unstructured, error) {
	u := unstructuredRef(o)
	err := c.client.Get(ctx, client.ObjectKey{Namespace: o.Namespace, Name: o.Name}, u)
	switch {
	case apierrors.IsNotFound(err):
		return nil, stalef("%s does not exist", o)
	case err != nil:
		return nil, fmt.Errorf("get %s: %w", o, err)
	case string(u.GetUID()) != o.UID:
		return nil, stalef("%s was replaced", o)
	case u.GetDeletionTimestamp() != nil:
		return nil, stalef("%s is being deleted", o)
	}
	return u, nil
}

// readWorkerGroup gets a worker group, and checks that it is still the group that the plan refers to.
func (c *rayClient) readWorkerGroup(
	ctx context.Context, cluster snapshot.ObjectRef, g plan.WorkerGroupRef,
) (*workerGroup, error) {
	u, err := c.read(ctx, cluster)
	if err != nil {
		return nil, err
	}
	if marks.IsSuspended(u) || suspendedByRay(u) {
		return nil, stalef("%s is suspended", cluster)
	}
	groups, _, err := unstructured.NestedSlice(u.Object, "spec", "workerGroupSpecs")
	if err != nil || g.Index >= len(groups) {
		return nil, stalef("%s has no worker group %d", cluster, g.Index)
	}
	fields, ok := groups[g.Index].(map[string]any)
	if !ok || fields["groupName"] != g.Name {
		return nil, stalef("worker group %d of %s is not %s", g.Index, cluster, g.Name)
	}
	w := &workerGroup{cluster: u, name: g.Name, fields: fields, path: fmt.Sprintf("/spec/workerGroupSpecs/%d", g.Index)}
	if hosts := max(1, w.integer("numOfHosts")); hosts != g.Hosts {
		return nil, stalef("numOfHosts of %s of %s is %d, not %d", g.Name, cluster, hosts, g.Hosts)
	}
	return w, nil
}

// patch patches a Ray object, and returns the result.
func (c *rayClient) patch(ctx context.Context, u *unstructured.Unstructured, p jsonPatch, options ...client.PatchOption) (*unstructured.Unstructured, error) {
	data, err := p.encode()
	if err != nil {
		return nil, err
	}
	u = u.DeepCopy()
	if err := c.client.Patch(ctx, u, client.RawPatch(types.JSONPatchType, data), append(options, marks.FieldManager)...); err != nil {
		return nil, err
	}
	return u, nil
}

// patchAndAssume patches a Ray object. A patched RayCluster is also put into the cache, so that the next snapshot contains the
// change even if the informer lags behind.
func (c *rayClient) patchAndAssume(ctx context.Context, u *unstructured.Unstructured, p jsonPatch, options ...client.PatchOption) error {
	patched, err := c.patch(ctx, u, p, options...)
	if err == nil && patched.GetKind() == "RayCluster" {
		c.cache.AssumeCluster(patched)
	}
	return err
}

// listClusterPods reads the pods of a RayCluster from the API server. It checks their owner references, because users can put
// the cluster's label on any pod.
func (c *rayClient) listClusterPods(ctx context.Context, cluster snapshot.ObjectRef) (map[string]*corev1.Pod, error) {
	list, err := c.kube.CoreV1().Pods(cluster.Namespace).List(ctx, metav1.ListOptions{
		LabelSelector: labels.Set{ray.ClusterLabel: cluster.Name}.String(),
	})
	if err != nil {
		return nil, fmt.Errorf("list pods of %s: %w", cluster, err)
	}
	out := map[string]*corev1.Pod{}
	for k := range list.Items {
		p := &list.Items[k]
		if ref := metav1.GetControllerOf(p); ref != nil && string(ref.UID) == cluster.UID {
			out[p.Name] = p
		}
	}
	return out, nil
}
