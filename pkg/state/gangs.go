package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ray"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// addGangs converts the changed pods and their gangs.
func (b *builder) addGangs() {
	last := &b.cache.last
	b.cache.dropDeletedOwners()
	b.cache.forgetSuccesses()
	if last.allChanged {
		last.allNodesChanged = true
		for _, keys := range []iter.Seq[types.UID]{maps.Keys(last.workloads), maps.Keys(b.cache.ray.clusters), maps.Keys(b.cache.ray.jobs)} {
			for uid := range keys {
				last.changedWorkloads[uid] = true
			}
		}
	}
	b.markTimeouts()
	b.markOverduePods()
	attempts := b.cache.purchases.attempts()
	changed := b.groupWorkloads()
	var removed, added []*snapshot.Gang
	for key := range changed {
		w := last.workloads[key]
		removed = append(removed, w.gangs...)
		w.gangs = nil
		if w.root == key {
			w.gangs = b.gangsOf(key)
		}
		added = append(added, w.gangs...)
		for _, g := range w.gangs {
			g.PurchaseAttempts = attempts[types.UID(g.UID)]
			if len(g.Members) > 0 {
				setDelays(g, g.Members[0].Object.Annotations)
			}
			validateSharing(g)
			removeGatedPods(g)
			b.setTopology(g)
			b.setHistory(g)
		}
	}
	b.dropEmptyWorkloads(changed)
	last.gangs = update(last.gangs, removed, added, gangName)
	b.snapshot.Gangs = last.gangs
	b.observeRuns(removed, added)
	b.addRecentStarts(added)
	b.addAdmissions()
	b.addQueueHistory(added)
	for _, g := range removed {
		if last.gang(string(g.ID)) == nil {
			b.cache.gangs.forget(string(g.ID))
		}
	}
}

// gangsOf returns the gangs of the workloads with the same root. The gang of a pod follows from the UID of its
// controller: users can set any label, and an owner reference only to an existing object. A PodGroup replaces the controller.
func (b *builder) gangsOf(root types.UID) (gangs []*snapshot.Gang) {
	cluster, job, podGroup := b.clusterOf(root), b.cache.owners.jobs[root], b.cache.podGroups.byUID[root]
	var members []*snapshot.Pod
	for _, cached := range b.podsOf(root) {
		p := b.snapshotPod(cached)
		b.cache.last.publishPod(cached, p)
		switch {
		case !cached.ours:
		case cached.lacksPodGroup:
			gangs = append(gangs, b.incompleteGang(p))
		case cached.podGroup != "":
			members = append(members, p)
		case cluster != nil && cached.owner == cluster.UID && cluster.Namespace == p.Namespace:
			p.Group = cached.object.Labels[ray.GroupLabel]
			members = append(members, p)
		case b.isSubmitter(cached, root):
			p.Group = ray.SubmitterGroup
			members = append(members, p)
		case job != nil && cached.owner == root && job.Namespace == p.Namespace && b.minMember(job, cached.object) > 0:
			members = append(members, p)
		case job == nil && cached.ownerKind == "Job" && b.cache.gangPodGroup(cached.object) != nil:
			// The Job that its PodGroup belongs to is not in the cache yet.
		case cached.ownerKind == "RayCluster", cached.owner != "" && b.cache.runsForRayJob(cached.owner):
			// Its RayCluster is not in the cache yet, was deleted before capmgr started, or was replaced by its RayJob.
			if p.Node != "" && ray.Queue(cached.object.Labels) != "" { // it uses the quota of its queue until it is deleted
				g := b.podGang(p, nil)
				g.Deleted = true
				gangs = append(gangs, g)
			}
		default:
			if owner, known := b.cache.rootAppOf(cached); known {
				gangs = append(gangs, b.podGang(p, owner))
			}
		}
	}
	switch {
	case podGroup != nil && len(members) > 0:
		gangs = append(gangs, b.podGroupGang(podGroup, members))
	case b.cache.ray.jobs[root] != nil:
		if g := b.rayJobGang(b.cache.ray.jobs[root], cluster, members); g != nil {
			gangs = append(gangs, g)
		}
	case cluster != nil:
		if g := b.rayClusterGang(cluster, members); g != nil {
			gangs = append(gangs, g)
		}
	case job != nil && len(members) > 0:
		gangs = append(gangs, b.jobGang(job, members))
	}
	return gangs
}

func gangID(namespace, kind, name, uid string) snapshot.GangID {
	return snapshot.ObjectRef{Namespace: namespace, Kind: kind, Name: name, UID: uid}.GangID()
}

// podGang returns the gang of a single pod. Labels of its Deployment or StatefulSet take precedence, as in KAI.
func (b *builder) podGang(p *snapshot.Pod, owner *appOwner) *snapshot.Gang {
	labels := p.Object.Labels
	if owner != nil {
		labels = owner.labels
	}
	g := &snapshot.Gang{
		ID: gangID(p.Namespace, "Pod", p.Name, p.UID), APIVersion: "v1", Kind: "Pod",
		Namespace: p.Namespace, Name: p.Name, UID: p.UID,
		Queue: cmp.Or(ray.Queue(labels), ray.Queue(p.Object.Labels)), Created: p.Created,
		PodSetHash: podSetHashOf(p, cmp.Or(labels[v1alpha1.PreemptibilityLabel], p.Object.Labels[v1alpha1.PreemptibilityLabel])),
		Groups:     []snapshot.Group{{Name: "pod", Min: 1, Desired: 1, Request: p.Request}},
		Members:    []*snapshot.Pod{p},
		LastStatus: p.Object.Annotations[v1alpha1.StatusAnnotation], Deleted: p.Object.DeletionTimestamp != nil,
	}
	setExpectedRuntime(g, p.Object.Annotations, p.Object.Spec.ActiveDeadlineSeconds)
	if owner != nil {
		g.RootOwner = owner.ref
	}
	if ref := metav1.GetControllerOfNoCopy(p.Object); ref != nil {
		g.Controller = string(ref.UID)
	}
	p.Gang, p.Group = g.ID, "pod"
	b.setPriority(g, labels, p.Object)
	return g
}

// podSetHashOf returns the hash of a single pod. It becomes the value of a label, so it has no text that users write.
func podSetHashOf(p *snapshot.Pod, preemptibility string) string {
	switch preemptibility {
	case "preemptible", "non-preemptible":
		return p.Class + "-" + preemptibility
	}
	return p.Class
}

// minMember returns how many pods of a Job must start together, 0 if it is no gang. For a Job with spec.scheduling, the Job
// controller creates a PodGroup, which its pods name.
func (b *builder) minMember(j *batchv1.Job, p *corev1.Pod) int {
	if pg := b.cache.gangPodGroup(p); pg != nil {
		return minCount(pg)
	}
	n, err := strconv.ParseUint(j.Annotations[v1alpha1.BatchMinMemberAnnotation], 10, 31)
	if err != nil {
		return 0
	}
	return int(n)
}

// jobGang returns the gang of a batch Job whose pods must start together.
func (b *builder) jobGang(j *batchv1.Job, members []*snapshot.Pod) *snapshot.Gang {
	g := &snapshot.Gang{
		ID: gangID(j.Namespace, "Job", j.Name, string(j.UID)), APIVersion: "batch/v1", Kind: "Job",
		Namespace: j.Namespace, Name: j.Name, UID: string(j.UID), Created: j.CreationTimestamp.Time,
		Deleted: j.DeletionTimestamp != nil, Finishing: j.DeletionTimestamp != nil || j.Status.Succeeded > 0, BelowMinimumGrace: belowMinimumGrace(j.Annotations),
		Members: members, LastStatus: j.Annotations[v1alpha1.StatusAnnotation],
	}
	setExpectedRuntime(g, j.Annotations, j.Spec.ActiveDeadlineSeconds)
	desired := int(ptr.Deref(j.Spec.Parallelism, 1))
	template := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: j.Namespace}, Spec: *j.Spec.Template.Spec.DeepCopy()}
	snapshot.SetDefaultRequests(&template.Spec)
	g.Groups = []snapshot.Group{{Name: "job", Min: min(b.minMember(j, members[0].Object), desired), Desired: desired, Request: b.podRequests(template)}}
	lowerMinimum(g)
	for _, p := range members {
		p.Gang, p.Group = g.ID, "job"
	}
	slices.SortFunc(members, oldestFirst)
	g.Queue = cmp.Or(ray.Queue(j.Labels), ray.Queue(members[0].Object.Labels))
	b.setPriority(g, j.Labels, members[0].Object)
	setPlacement(g, j.Annotations)
	if pg := b.cache.gangPodGroup(members[0].Object); pg != nil {
		g.PodGroup = podGroupRef(pg)
		setConstraints(g, pg)
	}
	g.PodSetHash = podSetHash(g)
	return g
}

// lowerMinimum lowers the minimum of a gang with one group to the pods that it still has, if the first ones have finished: these
// are not replaced.
func lowerMinimum(g *snapshot.Gang) {
	if g.Finishing {
		g.Groups[0].Min = min(g.Groups[0].Min, len(g.Members))
	}
}

// podSetHash returns a hash that is equal for gangs with the same pods in the same numbers. Whether their GPU pods must
// run in one zone is part of it: nodes that do not serve one such gang may serve another one.
func podSetHash(g *snapshot.Gang) string {
	class := map[string]string{}
	for _, p := range g.Members {
		if class[p.Group] == "" || p.Class < class[p.Group] {
			class[p.Group] = p.Class
		}
	}
	h := sha256.New()
	for _, grp := range g.Groups {
		if class[grp.Name] == "" && grp.Template != nil {
			class[grp.Name] = grp.Template.Class
		}
		fmt.Fprintf(h, "%s=%d:%s:%+v\n", grp.Name, grp.Min, class[grp.Name], grp.Request)
	}
	return formatPodSetHash([sha256.Size]byte(h.Sum(nil)), g.SingleZone)
}

func formatPodSetHash(sum [sha256.Size]byte, singleZone bool) string {
	hash := hex.EncodeToString(sum[:])[:16]
	if singleZone {
		hash += "-single-zone"
	}
	return hash
}

// removeGatedPods removes the pods with scheduling gates from a gang, because the API server rejects their bindings.
// They count as pods that have not been created, and without a template no others are planned in their place.
func removeGatedPods(g *snapshot.Gang) {
	isGated := func(p *snapshot.Pod) bool {
		return p.Node == "" && !p.Terminating && len(p.Object.Spec.SchedulingGates) > 0
	}
	for _, p := range g.Members {
		if !isGated(p) {
			continue
		}
		for _, gate := range p.Object.Spec.SchedulingGates {
			g.SchedulingGates = append(g.SchedulingGates, gate.Name)
		}
		if grp := g.Group(p.Group); grp != nil {
			grp.Template = nil
		}
	}
	slices.Sort(g.SchedulingGates)
	g.SchedulingGates = slices.Compact(g.SchedulingGates)
	g.Members = slices.DeleteFunc(g.Members, isGated)
}
