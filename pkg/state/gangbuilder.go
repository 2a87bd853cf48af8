package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// gangBuilder converts the changed workloads into gangs.
type gangBuilder struct {
	*workloadTree
	snapshot   *snapshot.Snapshot
	last       *lastSnapshot
	convert    *podConverter
	nodes      *nodeCache
	rayGangs   *rayGangBuilder
	priorities *priorityCache
	topologies *topologyCache
	history    *history

	purchaseAttempts map[types.UID]int32 // The key is the UID of the gang.
}

// addGangs converts the changed pods and their gangs. It returns the gangs that it has converted.
func (b *gangBuilder) addGangs() []*snapshot.Gang {
	b.prepare()
	b.convert.markOverduePods()
	changed := b.groupWorkloads()
	var removed, added []*snapshot.Gang
	for key := range changed {
		w := b.index.byKey[key]
		removed = append(removed, w.gangs...)
		w.gangs = nil
		if w.root == key {
			w.gangs = b.convertGangsOrMarkInvalid(key)
		}
		added = append(added, w.gangs...)
		for _, g := range w.gangs {
			g.PurchaseAttempts = b.purchaseAttempts[types.UID(g.UID)]
		}
	}
	b.dropEmptyWorkloads(changed)
	b.last.gangs = update(b.last.gangs, removed, added, gangName)
	b.snapshot.Gangs = b.last.gangs
	b.history.memory.ObserveReplicas(b.snapshot, removed)
	b.snapshot.Admissions = b.history.memory.Admissions(b.snapshot)
	for _, g := range removed {
		if b.last.gang(string(g.ID)) == nil {
			b.history.forgetGang(g.ID)
		}
	}
	return added
}

// convertGangs returns the gangs below a root, with all their fields filled in.
func (b *gangBuilder) convertGangs(root types.UID) []*snapshot.Gang {
	gangs := b.gangsOf(root)
	for _, g := range gangs {
		if len(g.Members) > 0 {
			setDelays(g, g.Members[0].Object.Annotations)
		}
		g.Pause, g.HasRunBefore = b.pauseOf(g), g.HasRunBefore || b.isRetry(g)
		b.setEnd(g)
		b.keepLackOfToleration(g)
		validateSharing(g)
		removeGatedPods(g)
		b.setRestartObstacle(g)
		b.expectReplacements(g)
		b.setTopology(g)
		b.finishGang(g)
		b.rayGangs.setMissingWorkers(g)
	}
	b.setHealth(gangs)
	return gangs
}

// gangsOf returns the gangs of all workloads that have the given root. A pod's gang follows from the UID of its controller and not from its
// labels, because users can set any label, whereas an owner reference has to point to an existing object. If the pod has a PodGroup, the
// PodGroup takes the place of the controller.
func (b *gangBuilder) gangsOf(root types.UID) (gangs []*snapshot.Gang) {
	cluster := b.clusterOf(root)
	var members []*snapshot.Pod
	var ofOtherSchedulers []*corev1.Pod
	var elsewhere splitPods
	owned := ownedGangs{}
	for _, cached := range b.index.podsOf(root) {
		p := b.convert.snapshotPod(cached)
		if p != nil {
			p.Terminating = p.Terminating || b.isOfEndedAttempt(cached, cluster)
			p.LosesNode = p.Terminating && b.losesNode(p, cached.published)
			p.LabeledQueue = b.labeledQueue(cached)
		}
		b.last.publishPod(cached, p)
		switch {
		case !cached.ours && cached.podGroup != "":
			elsewhere.add(cached.object, b.podGroups.partOf(cached))
		case cached.hasRole:
			ofOtherSchedulers = append(ofOtherSchedulers, cached.object)
		case !cached.ours:
		case cached.lacksPodGroup:
			gangs = append(gangs, b.incompleteGang(p, cached))
		case cached.podGroup != "":
			members = append(members, p)
		case cluster != nil && cached.owner == cluster.UID && cluster.Namespace == p.Namespace:
			p.Group = cached.object.Labels[ray.GroupLabel]
			members = append(members, p)
		case b.isSubmitter(cached, root):
			p.Group = ray.SubmitterGroup
			members = append(members, p)
		case cached.ownerKind == "RayCluster", cached.owner != "" && b.runsForRayJob(cached.owner):
			// The pod's RayCluster is not in the cache yet, was deleted before capmgr started, or was replaced by its RayJob. A running pod
			// still uses the quota of its queue until it is deleted, so it gets a gang of its own.
			if p.Node != "" && ray.Queue(cached.object.Labels) != "" {
				g := b.podGang(p, nil)
				g.Deleted, g.PodOwner = true, b.formerOwner(cached.object, root)
				gangs = append(gangs, g)
			}
		default:
			if g := b.groupByOwners(p, cached, owned); g != nil {
				gangs = append(gangs, g)
			}
		}
	}
	b.addSplitPods(owned, ofOtherSchedulers)
	for _, o := range owned {
		if job := b.owners.jobs[types.UID(o.owners[0].ref.UID)]; job != nil {
			gangs = append(gangs, b.jobGang(job, o))
		} else {
			gangs = append(gangs, b.kindGang(o, root))
		}
	}
	return append(gangs, b.gangsOfRoot(root, cluster, members, elsewhere)...)
}

// isOfEndedAttempt reports whether a RayJob has deleted the RayCluster of a pod, and has a new one. That can happen before the garbage
// collector has deleted the pod, and must not make the job buy a second set of nodes.
func (b *gangBuilder) isOfEndedAttempt(p *pod, current *rayv1.RayCluster) bool {
	own := b.ray.clusters[p.owner]
	return own != nil && own.DeletionTimestamp != nil && current != nil && own != current
}

// formerOwner returns the workload that has left a Ray pod behind. That is its RayJob if that is known, and otherwise its RayCluster.
func (b *gangBuilder) formerOwner(p *corev1.Pod, root types.UID) snapshot.ObjectRef {
	if job := b.ray.jobs[root]; job != nil && job.Namespace == p.Namespace {
		b.history.memory.FormerOwners[p.UID] = rayRef("RayJob", job)
	}
	if job, isKnown := b.history.memory.FormerOwners[p.UID]; isKnown {
		return job
	}
	ref := metav1.GetControllerOfNoCopy(p)
	if ref == nil || ref.Kind != "RayCluster" || len(validation.IsDNS1123Subdomain(ref.Name)) > 0 { // A reference may contain any text.
		return snapshot.ObjectRef{}
	}
	return rayRef(ref.Kind, &metav1.ObjectMeta{Namespace: p.Namespace, Name: ref.Name, UID: ref.UID})
}

// gangsOfRoot returns the gangs of a root that is a PodGroup, a RayJob or a RayCluster.
func (b *gangBuilder) gangsOfRoot(
	root types.UID, cluster *rayv1.RayCluster, members []*snapshot.Pod, elsewhere splitPods,
) (gangs []*snapshot.Gang) {
	switch {
	case b.podGroups.byUID[root] != nil && len(members) > 0:
		gangs = append(gangs, b.podGroupGang(b.podGroups.byUID[root], members, elsewhere))
	case b.podGroups.kaiByUID[root] != nil:
		gangs = b.kaiGroupGangs(b.podGroups.kaiByUID[root], members, elsewhere)
	case b.ray.jobs[root] != nil:
		if g := b.rayGangs.rayJobGang(b.ray.jobs[root], cluster, members); g != nil {
			gangs = append(gangs, g)
		}
	case cluster != nil:
		if g := b.rayGangs.rayClusterGang(cluster, members); g != nil {
			gangs = append(gangs, g)
		}
	}
	return gangs
}

// groupByOwners adds a pod to the gang that its owners describe. If they describe none, it returns a gang that consists of this pod alone.
// A pending pod has no gang while one of its owners is missing from the cache.
func (b *gangBuilder) groupByOwners(p *snapshot.Pod, cached *pod, owned ownedGangs) *snapshot.Gang {
	owners, complete := b.owners.lineageOf(cached.object)
	job := b.owners.jobs[cached.owner]
	switch index := owners.gangOwner(); {
	case !complete && (p.Node == "" || cached.hasAppsController):
	case index >= 0 && b.podGroups.gangPodGroup(cached.object) == nil:
		owned.add(p, owners, index)
	case job != nil && len(owners) > 0 && b.minMember(job, cached.object) > 0:
		owned.add(p, owners, 0)
	default:
		g := b.podGang(p, owners)
		if job != nil && g.ExpectedRuntime == 0 && runsAllPodsAtOnce(job) {
			setExpectedRuntime(g, b.annotationsOf(owners), job.Spec.ActiveDeadlineSeconds)
		}
		return g
	}
	return nil
}

// runsAllPodsAtOnce reports whether each pod of a Job is expected to run for as long as the Job does.
func runsAllPodsAtOnce(j *batchv1.Job) bool {
	return ptr.Deref(j.Spec.Completions, 0) <= ptr.Deref(j.Spec.Parallelism, 1)
}

func gangID(namespace, kind, name, uid string) snapshot.GangID {
	return snapshot.ObjectRef{Namespace: namespace, Kind: kind, Name: name, UID: uid}.GangID()
}

// podGang returns the gang of a single pod. The labels of the pod's owners take precedence over its own, as in KAI Scheduler.
func (b *gangBuilder) podGang(p *snapshot.Pod, owners lineage) *snapshot.Gang {
	labels := b.labelsOf(owners, p.Object)
	g := &snapshot.Gang{
		ID:         gangID(p.Namespace, "Pod", p.Name, p.UID),
		APIVersion: "v1",
		Kind:       "Pod",
		Namespace:  p.Namespace,
		Name:       p.Name,
		UID:        p.UID,
		Created:    p.Created,
		RootOwner:  owners.app(),
		PodSetHash: podSetHashOf(p, preemptibilityOf(labels)),
		Groups:     []snapshot.Subgroup{{Name: "pod", Min: 1, Desired: 1, Request: p.Request}},
		Members:    []*snapshot.Pod{p},
		LastStatus: p.Object.Annotations[v1alpha1.StatusAnnotation],
		Deleted:    p.Object.DeletionTimestamp != nil,
	}
	setExpectedRuntime(g, p.Object.Annotations, p.Object.Spec.ActiveDeadlineSeconds)
	for _, o := range slices.Backward(owners) {
		setDelays(g, o.annotations)
		g.EnoughForUpdate = max(g.EnoughForUpdate, o.update.enoughForUpdate)
		g.MinAvailable = max(g.MinAvailable, o.update.minAvailable)
	}
	if ref := metav1.GetControllerOfNoCopy(p.Object); ref != nil {
		g.Controller = string(ref.UID)
	}
	if len(owners) > 0 {
		g.PodOwner = cmp.Or(g.RootOwner, owners[0].ref)
	}
	p.Gang, p.Group = g.ID, "pod"
	b.priorities.setQueueAndPriority(g, labels, p.Object, owners)
	return g
}

// podSetHashOf returns the hash for the gang of a single pod. The hash becomes the value of a label, so it must not contain arbitrary text
// from users.
func podSetHashOf(p *snapshot.Pod, preemptibility string) string {
	switch preemptibility {
	case v1alpha1.Preemptible, v1alpha1.NonPreemptible:
		return p.Class + "-" + preemptibility
	}
	return p.Class
}

// minMember returns how many pods of a Job must start together, or 0 if it is not a gang. For a Job with spec.scheduling,
// the Job controller creates a PodGroup, which its pods name.
func (b *gangBuilder) minMember(j *batchv1.Job, p *corev1.Pod) int {
	if pg := b.podGroups.gangPodGroup(p); pg != nil {
		return minCount(pg)
	}
	n, err := strconv.ParseUint(j.Annotations[v1alpha1.BatchMinMemberAnnotation], 10, 31)
	switch {
	case err == nil:
		return int(n)
	case j.Annotations[v1alpha1.TopologyAnnotation] != "", zonesOf(j.Annotations, j) == v1alpha1.ZonesSingle:
		// The pods have to stay close together, which only works if they form a gang.
		return 1
	}
	return 0
}

// zonesOf returns the value of ZonesAnnotation. It looks first in the given annotations, which come from the owners of the Job's pods, and
// then in the Job's pod template.
func zonesOf(annotations map[string]string, j *batchv1.Job) string {
	return cmp.Or(annotations[v1alpha1.ZonesAnnotation], j.Spec.Template.Annotations[v1alpha1.ZonesAnnotation])
}

// gangOfJob returns a gang that has only the identity of a batch Job.
func gangOfJob(j *batchv1.Job) *snapshot.Gang {
	return &snapshot.Gang{
		ID:         gangID(j.Namespace, "Job", j.Name, string(j.UID)),
		APIVersion: "batch/v1",
		Kind:       "Job",
		Namespace:  j.Namespace,
		Name:       j.Name,
		UID:        string(j.UID),
		Created:    j.CreationTimestamp.Time,
		Deleted:    j.DeletionTimestamp != nil,
	}
}

// jobGang returns the gang of a batch Job whose pods must start together.
func (b *gangBuilder) jobGang(j *batchv1.Job, owned *ownedGang) *snapshot.Gang {
	owners, members := owned.owners, owned.members
	annotations := b.annotationsOf(owners)
	g := gangOfJob(j)
	g.Members, g.LastStatus = members, j.Annotations[v1alpha1.StatusAnnotation]
	// The status of a Job counts a pod only some time after the pod has succeeded.
	g.Finishing = g.Deleted || j.Status.Succeeded > 0 || len(b.podGroups.succeededPods[j.UID]) > 0
	setDelays(g, annotations)
	setExpectedRuntime(g, annotations, j.Spec.ActiveDeadlineSeconds)
	desired := int(ptr.Deref(j.Spec.Parallelism, 1))
	g.Groups = []snapshot.Subgroup{
		{
			Name:    "job",
			Min:     min(b.minMember(j, members[0].Object), desired),
			Desired: desired,
			Request: leastRequest(members),
		},
	}
	lowerMinimum(g, owned.elsewhere)
	for _, p := range members {
		p.Gang, p.Group = g.ID, "job"
	}
	slices.SortFunc(members, oldestFirst)
	b.priorities.setQueueAndPriority(g, b.labelsOf(owners, members[0].Object), members[0].Object, owners)
	setPlacement(g, annotations)
	g.SingleZone = zonesOf(annotations, j) == v1alpha1.ZonesSingle
	if pg := b.podGroups.gangPodGroup(members[0].Object); pg != nil {
		g.PodGroup = podGroupRef(pg)
		setConstraints(g, pg)
	}
	g.PodSetHash = podSetHash(g)
	return g
}

// leastRequest returns what each of some pods requests at least. Unlike a template, pods show what admission has added, and which part
// of a GPU they have got.
func leastRequest(pods []*snapshot.Pod) snapshot.Resources {
	least := pods[0].Request
	for _, p := range pods[1:] {
		least = least.Min(p.Request)
	}
	return least
}

// lowerMinimum lowers the minimum of a gang with one subgroup by the pods that another scheduler has bound. If the gang is finishing, it
// needs only the pods that it still has, because finished pods are not replaced.
func lowerMinimum(g *snapshot.Gang, elsewhere splitPods) {
	g.Split = elsewhere.Split
	g.Groups[0].Min = max(0, g.Groups[0].Min-elsewhere.running[""])
	if g.Finishing {
		g.Groups[0].Min = min(g.Groups[0].Min, len(g.Members))
	}
}

// podSetHash returns a hash that is equal for gangs with the same pods in the same numbers. It also covers whether the GPU pods must run in
// one zone, because nodes that fail a gang with that requirement may still suit a gang without it.
func podSetHash(g *snapshot.Gang) string {
	class := map[string]string{}
	for _, p := range g.Members {
		if class[p.Group] == "" || p.Class < class[p.Group] {
			class[p.Group] = p.Class
		}
	}
	text := make([]byte, 0, 256)
	for _, grp := range g.Groups {
		if class[grp.Name] == "" && grp.Template != nil {
			class[grp.Name] = grp.Template.Class
		}
		// Such workers are removed after a failed purchase, and their template has another class. The back-off must still apply then.
		if grp.Workers != nil && grp.Min == 0 {
			delete(class, grp.Name)
		}
		text = append(text, grp.Name+"="+strconv.Itoa(grp.Min)+":"+class[grp.Name]+":"+grp.Request.String()+"\n"...)
	}
	return formatPodSetHash(sha256.Sum256(text), g.SingleZone)
}

func formatPodSetHash(sum [sha256.Size]byte, singleZone bool) string {
	hash := hex.EncodeToString(sum[:8])
	if singleZone {
		hash += "-single-zone"
	}
	return hash
}

func isGated(p *snapshot.Pod) bool {
	return p.Node == "" && !p.Terminating && len(p.Object.Spec.SchedulingGates) > 0
}

// removeGatedPods removes the pods with scheduling gates from a gang, because the API server rejects their bindings.
// They count as pods that have not been created.
func removeGatedPods(g *snapshot.Gang) {
	for _, p := range g.Members {
		if !isGated(p) {
			continue
		}
		for _, gate := range p.Object.Spec.SchedulingGates {
			g.SchedulingGates = append(g.SchedulingGates, gate.Name)
		}
		if grp := g.Group(p.Group); grp != nil {
			grp.Gated = true
		}
	}
	slices.Sort(g.SchedulingGates)
	g.SchedulingGates = slices.Compact(g.SchedulingGates)
	g.Members = slices.DeleteFunc(g.Members, isGated)
}

// defaultBelowMinimumGrace is how long a gang may run below its minimum unless an annotation says otherwise.
const defaultBelowMinimumGrace = time.Minute

// finishGang sets the defaults of a gang, and adds what the cache remembers about it.
func (b *gangBuilder) finishGang(g *snapshot.Gang) {
	g.Queue = b.rayGangs.queues.queueFor(g.Namespace, g.Queue)
	b.borrowWithoutQuota(g)
	if g.Adopted && g.BelowMinimumGrace == 0 {
		g.BelowMinimumGrace = -1
	}
	g.HasBelowMinimumGrace = g.BelowMinimumGrace != 0
	g.BelowMinimumGrace = cmp.Or(g.BelowMinimumGrace, defaultBelowMinimumGrace)
	setExpectedEnd(g)
	b.history.completeGang(g, b.snapshot)
	b.describeService(g)
	b.describeConsent(g)
}
