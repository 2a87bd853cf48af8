package simulate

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
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
)

// manifest is an object as a person has written it.
type manifest interface {
	runtime.Object
	metav1.Object
}

type manifestKey struct {
	kind string
	name types.NamespacedName
}

func (k manifestKey) String() string { return strings.ToLower(k.kind) + "/" + k.name.Name }

func keyOfManifest(m manifest) manifestKey {
	return manifestKey{m.GetObjectKind().GroupVersionKind().Kind, types.NamespacedName{
		Namespace: cmp.Or(m.GetNamespace(), corev1.NamespaceDefault),
		Name:      cmp.Or(m.GetName(), m.GetGenerateName()+"new"),
	}}
}

// Sync applies the differences to the last call, as kubectl apply --prune does, and returns them. If anything is
// invalid, nothing changes.
func (p *Playground) Sync(config *v1alpha1.Config, objects []runtime.Object) (changes []string, _ error) {
	groups, err := GroupsOf(config, p.Snapshot(), nil)
	if err != nil {
		return nil, err
	}
	manifests, err := p.checkManifests(objects)
	if err != nil {
		return nil, err
	}
	if !reflect.DeepEqual(config, p.world.Config) {
		p.configure(config, groups)
		changes = append(changes, "configuration changed")
	}
	before, all := p.manifests, maps.Clone(manifests)
	maps.Copy(all, before)
	p.manifests, p.world.tooLarge = manifests, nil
	byName := func(a, b manifestKey) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name.String(), b.name.String()))
	}
	for _, key := range slices.SortedFunc(maps.Keys(all), byName) {
		switch old, m := before[key], manifests[key]; {
		case m == nil:
			changes, err = append(changes, key.String()+" deleted"), p.world.remove(key)
		case old == nil:
			changes, err = append(changes, key.String()+" created"), p.world.replace(key, m)
		case !reflect.DeepEqual(old, m):
			changes, err = append(changes, key.String()+" changed"), p.world.update(key, old, m)
		}
		if err != nil {
			return changes, fmt.Errorf("%s: %w", key, err)
		}
	}
	return changes, p.clock.Schedule()
}

// checkManifests returns objects by key, after it has created them in an empty World.
func (p *Playground) checkManifests(objects []runtime.Object) (map[manifestKey]manifest, error) {
	config := *p.world.Config
	config.NodeGroups = nil
	empty, err := New(&config, nil, p.Now())
	if err != nil {
		return nil, err
	}
	manifests := map[manifestKey]manifest{}
	for _, o := range objects {
		m, ok := o.(manifest)
		if !ok || m.GetName()+m.GetGenerateName() == "" {
			return nil, fmt.Errorf("a %s lacks metadata.name", o.GetObjectKind().GroupVersionKind().Kind)
		}
		key := keyOfManifest(m)
		if manifests[key] != nil {
			return nil, fmt.Errorf("%s is there twice; rename or remove one", key)
		}
		manifests[key] = m
		if err := cmp.Or(empty.replace(key, m), empty.tooLarge); err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
	}
	return manifests, nil
}

// update patches a RayCluster, so that its pods and what capmgr has written stay. Other objects are replaced.
func (w *World) update(key manifestKey, old, m manifest) error {
	live := w.rayClusters[key.name]
	if key.kind != "RayCluster" || live == nil {
		return w.replace(key, m)
	}
	from, fromErr := json.Marshal(old)
	to, toErr := json.Marshal(m)
	text, err := json.Marshal(live)
	if err := errors.Join(fromErr, toErr, err); err != nil {
		return err
	}
	patch, err := jsonpatch.CreateMergePatch(from, to)
	if err != nil {
		return err
	}
	patched, err := jsonpatch.MergePatch(text, patch)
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

// replace creates an object, in the place of one with its name. A workload starts anew.
func (w *World) replace(key manifestKey, m manifest) error {
	switch o := m.DeepCopyObject().(type) {
	case *queuev2.Queue:
		o.Name = key.name.Name
		w.PutQueue(o)
		return nil
	case *corev1.Node:
		o.Name = key.name.Name
		w.PutNode(o)
		return nil
	case *rayv1.RayJob:
		if o.Spec.RayClusterSpec == nil && len(o.Spec.ClusterSelector) == 0 {
			return errors.New("spec.rayClusterSpec or spec.clusterSelector is required")
		}
	}
	if err := w.remove(key); err != nil {
		return err
	}
	return w.Create(m.DeepCopyObject())
}

// remove deletes an object if it exists.
func (w *World) remove(key manifestKey) error {
	switch name := key.name; {
	case key.kind == "Queue" && w.queues[name.Name] != nil:
		return w.DeleteQueue(name.Name)
	case key.kind == "Node" && w.nodes[name.Name] != nil:
		return w.DeleteNode(name.Name)
	case key.kind == "RayCluster" && w.rayClusters[name] != nil:
		return w.DeleteRayCluster(name.Namespace, name.Name)
	case key.kind == "Job" && w.jobs[name] != nil:
		return w.CompleteJob(name.Namespace, name.Name)
	case key.kind == "Pod" && w.pods[name] != nil:
		w.removePod(w.pods[name])
	case key.kind == "PodGroup" && w.podGroups[name] != nil:
		w.cache.PodGroups().OnDelete(w.podGroups[name])
		delete(w.podGroups, name)
	case key.kind == "RayJob" && w.rayJobs[name] != nil:
		j := w.rayJobs[name]
		delete(w.rayJobs, name)
		w.cache.RayJobs().OnDelete(j)
		w.deleted[j.UID] = w.Now
		return w.deleteRayClusterOf(j.DeepCopy())
	case key.kind == "RayService":
		return w.removeRayService(name)
	case w.ownerNamed(key.kind, name) != nil:
		w.removeOwner(w.ownerNamed(key.kind, name))
	default:
		w.removeWorkload(key)
	}
	return nil
}

// removeWorkload deletes a Deployment or StatefulSet. Its pods go at once, because a successor needs their names.
func (w *World) removeWorkload(key manifestKey) {
	k := slices.IndexFunc(w.workloads, func(m *workload) bool {
		return m.kind == key.kind && keyOf(m.owner) == key.name
	})
	if k < 0 {
		return
	}
	m := w.workloads[k]
	w.workloads = slices.Delete(w.workloads, k, k+1)
	creator, _ := m.controller()
	for _, p := range values(w.podsOf[creator.UID]) {
		w.removePod(p)
	}
	w.cache.Owners(m.kind).OnDelete(m.owner)
	if m.replicaSet != nil {
		w.cache.Owners(state.ReplicaSet).OnDelete(m.replicaSet)
	}
}

// removeRayService deletes a RayService with its RayClusters.
func (w *World) removeRayService(name types.NamespacedName) (err error) {
	for k, o := range w.constant {
		s, is := o.(*rayv1.RayService)
		if !is || keyOf(s) != name {
			continue
		}
		w.constant = slices.Delete(w.constant, k, k+1)
		w.cache.RayServices().OnDelete(s)
		for _, rc := range selected(w.rayClusters,
			func(rc *rayv1.RayCluster) bool { return metav1.IsControlledBy(rc, s) }) {
			err = errors.Join(err, w.DeleteRayCluster(rc.Namespace, rc.Name))
		}
		break
	}
	return err
}
