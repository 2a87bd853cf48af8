package playground

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

type manifestKey struct {
	kind string
	name types.NamespacedName
}

func (k manifestKey) String() string { return strings.ToLower(k.kind) + "/" + k.name.Name }

func keyOfManifest(m store.Object) manifestKey {
	return manifestKey{m.GetObjectKind().GroupVersionKind().Kind, types.NamespacedName{
		Namespace: cmp.Or(m.GetNamespace(), corev1.NamespaceDefault),
		Name:      cmp.Or(m.GetName(), m.GetGenerateName()+"new"),
	}}
}

// InputError says which input of Sync is invalid.
type InputError struct {
	error

	// Manifest is nil if the error is in the configuration.
	Manifest runtime.Object
}

func (e *InputError) Unwrap() error { return e.error }

// Sync applies everything that has changed since the last call, like kubectl apply --prune, and returns a description of each
// change. If any input is invalid, it changes nothing.
func (p *Playground) Sync(config *v1alpha1.Config, objects []runtime.Object) (changes []string, _ error) {
	cluster := p.Snapshot()
	config, err := simulate.ExpandNodePools(config, cluster, nil)
	if err != nil {
		return nil, &InputError{err, nil}
	}
	groups, err := simulate.GroupsOf(config, cluster, nil)
	if err != nil {
		return nil, &InputError{err, nil}
	}
	manifests, err := p.checkManifests(objects)
	if err != nil {
		return nil, err
	}
	if !reflect.DeepEqual(config, p.world.Config) {
		p.world.Reconfigure(config, groups)
		p.world.ExpectNodes()
		changes = append(changes, "configuration changed")
	}
	before, all := p.manifests, maps.Clone(manifests)
	maps.Copy(all, before)
	p.manifests = manifests
	p.world.ClearOverload()
	byName := func(a, b manifestKey) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name.String(), b.name.String()))
	}
	for _, key := range slices.SortedFunc(maps.Keys(all), byName) {
		switch old, m := before[key], manifests[key]; {
		case m == nil:
			changes, err = append(changes, key.String()+" deleted"), remove(p.world, named(old))
		case old == nil:
			changes, err = append(changes, key.String()+" created"), replace(p.world, m)
		case !reflect.DeepEqual(old, m):
			changes, err = append(changes, key.String()+" changed"), patch(p.world, old, m)
		}
		if err != nil && manifests[key] != nil {
			return changes, &InputError{fmt.Errorf("%s: %w", key, err), manifests[key]}
		}
		if err != nil {
			return changes, fmt.Errorf("delete %s: %w", key, err)
		}
	}
	return changes, p.clock.Schedule()
}

// checkManifests validates objects by creating them in an empty World, and returns them by key.
func (p *Playground) checkManifests(objects []runtime.Object) (map[manifestKey]store.Object, error) {
	config := *p.world.Config
	config.NodeGroups = nil
	empty, err := simulate.New(&config, nil, p.Now())
	if err != nil {
		return nil, err
	}
	manifests := map[manifestKey]store.Object{}
	for _, o := range objects {
		m, ok := o.(store.Object)
		if !ok || m.GetName()+m.GetGenerateName() == "" {
			return nil, &InputError{fmt.Errorf("a %s lacks metadata.name", o.GetObjectKind().GroupVersionKind().Kind), o}
		}
		key := keyOfManifest(m)
		if manifests[key] != nil {
			return nil, &InputError{fmt.Errorf("%s is there twice; rename or remove one", key), o}
		}
		manifests[key] = m
		if err := cmp.Or(replace(empty, m), empty.Overload()); err != nil {
			return nil, &InputError{fmt.Errorf("%s: %w", key, err), o}
		}
	}
	return manifests, nil
}

// patch changes a RayCluster in place, so that it keeps its pods and what capmgr has written to it. Objects of other
// kinds are replaced.
func patch(w *simulate.World, old, m store.Object) error {
	live, is := w.Objects.Find(named(m)).(*rayv1.RayCluster)
	if !is {
		return replace(w, m)
	}
	from, fromErr := json.Marshal(old)
	to, toErr := json.Marshal(m)
	text, err := json.Marshal(live)
	if err := errors.Join(fromErr, toErr, err); err != nil {
		return err
	}
	difference, err := jsonpatch.CreateMergePatch(from, to)
	if err != nil {
		return err
	}
	patched, err := jsonpatch.MergePatch(text, difference)
	if err != nil {
		return err
	}
	rc := &rayv1.RayCluster{}
	if err := json.Unmarshal(patched, rc); err != nil {
		return err
	}
	rc.Namespace = live.Namespace
	w.PutRayCluster(rc)
	return nil
}

// replace creates an object, and removes any existing object of the same kind and name. A replaced workload starts from the beginning.
func replace(w *simulate.World, m store.Object) error {
	o := named(m)
	switch o := o.(type) {
	case *queuev2.Queue, *corev1.Node:
		w.Put(o)
		return nil
	case *rayv1.RayService: // The pages show the name of its cluster, and people look for the name in their file.
		o.Status.PendingServiceStatus.RayClusterName = o.Name
	case *rayv1.RayJob:
		if o.Spec.RayClusterSpec == nil && len(o.Spec.ClusterSelector) == 0 {
			return errors.New("spec.rayClusterSpec or spec.clusterSelector is required")
		}
	}
	if err := remove(w, o); err != nil {
		return err
	}
	return w.Create(o)
}

// remove deletes the object that has the kind and name of o, if there is one.
func remove(w *simulate.World, o store.Object) error {
	switch live := w.Objects.Find(o).(type) {
	case nil:
	case *corev1.Node:
		return w.DeleteNode(live.Name)
	case *batchv1.Job:
		return w.CompleteJob(live.Namespace, live.Name)
	default:
		w.Delete(live)
	}
	return nil
}

// named returns a copy of a manifest with the namespace and the name that it has in the cluster.
func named(m store.Object) store.Object {
	o, _ := m.DeepCopyObject().(store.Object)
	controlplane.DefaultName(o)
	switch o.(type) {
	case *queuev2.Queue, *corev1.Node:
		o.SetNamespace("")
	}
	return o
}
