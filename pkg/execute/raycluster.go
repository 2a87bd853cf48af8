package execute

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute/marks"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// staleError means that an object has changed since the plan was made.
type staleError string

// Error returns the difference.
func (s staleError) Error() string { return string(s) }

func stalef(format string, args ...any) error { return staleError(fmt.Sprintf(format, args...)) }

// isStale reports whether an object has changed since the plan was made, or since it was read: the test of a
// JSON patch fails with Invalid.
func isStale(err error) bool {
	var s staleError
	return errors.As(err, &s) || apierrors.IsInvalid(err) || apierrors.IsConflict(err) || apierrors.IsNotFound(err)
}

// readObject gets a Ray object as unstructured data, which keeps fields that this version does not know.
func (e *Executor) readObject(ctx context.Context, o snapshot.ObjectRef) (*unstructured.Unstructured, error) {
	u := unstructuredRef(o)
	err := e.Client.Get(ctx, client.ObjectKey{Namespace: o.Namespace, Name: o.Name}, u)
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

// workerGroup is a worker group of a RayCluster as it is stored.
type workerGroup struct {
	cluster *unstructured.Unstructured
	fields  map[string]any
	path    string // JSON pointer to the group
}

// readWorkerGroup gets a worker group and checks that it is the one of the plan.
func (e *Executor) readWorkerGroup(
	ctx context.Context, cluster snapshot.ObjectRef, g plan.WorkerGroupRef,
) (*workerGroup, error) {
	u, err := e.readObject(ctx, cluster)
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
	w := &workerGroup{u, fields, fmt.Sprintf("/spec/workerGroupSpecs/%d", g.Index)}
	if hosts := max(1, w.integer("numOfHosts")); hosts != g.Hosts {
		return nil, stalef("numOfHosts of %s of %s is %d, not %d", g.Name, cluster, hosts, g.Hosts)
	}
	return w, nil
}

// integer returns an integer field; 0 if it is not set.
func (w *workerGroup) integer(field string) int {
	n, _, _ := unstructured.NestedInt64(w.fields, field)
	return int(n)
}

func (w *workerGroup) workersToDelete() []string {
	names, _, _ := unstructured.NestedStringSlice(w.fields, "scaleStrategy", "workersToDelete")
	return names
}

// guardedPatch returns a patch that fails if the cluster or the group was replaced.
func (w *workerGroup) guardedPatch(g plan.WorkerGroupRef) jsonPatch {
	var p jsonPatch
	p.test("/metadata/uid", string(w.cluster.GetUID()))
	p.test(w.path+"/groupName", g.Name)
	return p
}

// setWorkersToDelete replaces workersToDelete if it has the value that was read.
func (w *workerGroup) setWorkersToDelete(p *jsonPatch, names []string) {
	strategy := w.path + "/scaleStrategy"
	if _, ok := w.fields["scaleStrategy"]; !ok {
		p.test(strategy, nil)
		if len(names) > 0 {
			p.set(strategy, map[string]any{"workersToDelete": names})
		}
		return
	}
	path := strategy + "/workersToDelete"
	old := w.workersToDelete()
	if old == nil {
		p.test(path, nil)
	} else {
		p.test(path, old)
	}
	if !slices.Equal(old, names) {
		p.set(path, names)
	}
}

// setScaleGate adds or removes capmgr's scale gate. Those of other controllers remain.
func (w *workerGroup) setScaleGate(p *jsonPatch, gated bool) {
	old, _, _ := unstructured.NestedSlice(w.fields, "scaleStrategy", "scaleGate")
	gates := marks.WithoutOwnGate(old)
	if gated {
		gates = append(gates, map[string]any{"type": v1alpha1.ScaleGateType})
	}
	if len(gates) == len(old) {
		return
	}
	strategy := w.path + "/scaleStrategy"
	if _, ok := w.fields["scaleStrategy"]; !ok {
		p.test(strategy, nil)
		p.set(strategy, map[string]any{"scaleGate": gates})
		return
	}
	if old == nil {
		p.test(strategy+"/scaleGate", nil)
	} else {
		p.test(strategy+"/scaleGate", old)
	}
	p.set(strategy+"/scaleGate", gates)
}

// patchWorkerGroup patches a RayCluster and puts the result into the cache.
func (e *Executor) patchWorkerGroup(
	ctx context.Context, w *workerGroup, p jsonPatch, options ...client.PatchOption,
) error {
	data, err := p.encode()
	if err != nil {
		return err
	}
	u := w.cluster.DeepCopy()
	if err := e.Client.Patch(ctx, u, client.RawPatch(types.JSONPatchType, data),
		append(options, marks.FieldManager)...); err != nil {
		return err
	}
	e.Cache.AssumeCluster(u)
	return nil
}

// listClusterPods reads from the API server the pods that a RayCluster controls. Labels alone do not prove that: users
// can write them.
func (e *Executor) listClusterPods(ctx context.Context, cluster snapshot.ObjectRef) (map[string]*corev1.Pod, error) {
	list, err := e.Kube.CoreV1().Pods(cluster.Namespace).List(ctx, metav1.ListOptions{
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

// jsonPatch is a JSON patch (RFC 6902). If one of its tests fails, nothing is changed.
type jsonPatch []jsonPatchOperation

type jsonPatchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

func (p *jsonPatch) test(path string, value any) {
	*p = append(*p, jsonPatchOperation{"test", path, value})
}

// set adds or replaces a value.
func (p *jsonPatch) set(path string, value any) {
	*p = append(*p, jsonPatchOperation{"add", path, value})
}

// annotate changes annotations from current to wanted; "" removes one. Each changed annotation must still have its
// current value.
func (p *jsonPatch) annotate(current, wanted map[string]string) {
	changed := slices.DeleteFunc(slices.Sorted(maps.Keys(wanted)), func(key string) bool {
		return current[key] == wanted[key]
	})
	if len(changed) == 0 {
		return
	}
	if len(current) == 0 {
		p.test("/metadata/annotations", nil)
		p.set("/metadata/annotations", map[string]string{})
	}
	for _, key := range changed {
		path := "/metadata/annotations/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(key) // RFC 6901
		if old, ok := current[key]; ok {
			p.test(path, old)
		} else {
			p.test(path, nil)
		}
		if wanted[key] == "" {
			*p = append(*p, jsonPatchOperation{"remove", path, nil})
			continue
		}
		p.set(path, wanted[key])
	}
}

func (p *jsonPatch) encode() ([]byte, error) {
	data, err := json.Marshal(*p)
	if err != nil {
		return nil, fmt.Errorf("encode JSON patch: %w", err)
	}
	return data, nil
}
