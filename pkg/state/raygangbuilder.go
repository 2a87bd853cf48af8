package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// rayGangBuilder converts RayClusters and RayJobs into gangs.
type rayGangBuilder struct {
	*workloadTree
	snapshot   *snapshot.Snapshot
	last       *lastSnapshot
	convert    *podConverter
	priorities *priorityCache
	queues     *queueCache
}

// rayClusterGang returns the gang of a RayCluster that no RayJob controls, or nil if another scheduler is responsible
// for it.
func (b *rayGangBuilder) rayClusterGang(rc *rayv1.RayCluster, members []*snapshot.Pod) *snapshot.Gang {
	owners, spec := []metav1.Object{rc}, &rc.Spec
	service := b.ray.services[controllerOf(rc, "RayService")]
	isServed := service != nil && service.Namespace == rc.Namespace
	if isServed {
		owners, spec = []metav1.Object{service, rc}, &service.Spec.RayClusterSpec
	}
	settings, hasOwners := b.ray.raySettings(owners, spec)
	members = b.withAdoptedPods(members, rc, settings.Queue)
	if !hasOwners && !slices.ContainsFunc(members, (*snapshot.Pod).IsBound) {
		return nil
	}
	suspendable := owners[0]
	if len(members) == 0 && !isSuspendedByCapmgr(suspendable) &&
		!b.willSchedulePods(rc, settings.Queue, rc.Spec.ManagedBy, &rc.Spec) {
		return nil
	}
	g := newRayGang("RayCluster", rc)
	g.Queue, g.Suspended, g.Ray.SuspendedWhenIdle = settings.Queue, ray.Suspended(rc), ray.IdleSuspended(rc)
	g.Deleted = rc.DeletionTimestamp != nil
	g.Finishing = g.Deleted
	if isServed {
		setService(g, rc, service)
	} else {
		g.Ray.Suspendable = g.Ref()
		setIdleTimeout(g, rc)
	}
	g.Ray.SuspendedByCapmgr = g.Suspended && !g.Ray.SuspendedWhenIdle && isSuspendedByCapmgr(suspendable)
	g.Ray.SuspendedFor = suspendedFor(g, suspendable)
	setUndoneSuspension(g, suspendable)
	b.describeCluster(g, rc, settings, members)
	return g
}

// willSchedulePods reports whether capmgr will schedule the pods of a Ray object that has none yet. Such an object may already need capmgr, either
// to resume it or to explain why it has no pods.
func (b *rayGangBuilder) willSchedulePods(o metav1.Object, queue string, managedBy *string, spec *rayv1.RayClusterSpec) bool {
	config, scheduler := b.config, ""
	if spec != nil {
		scheduler = spec.HeadGroupSpec.Template.Spec.SchedulerName
	}
	named := slices.Contains(config.SchedulerNames, scheduler)
	switch {
	case !named && !config.Ray.Schedules(o.GetNamespace()):
		return false
	case queue != "":
		return true
	}
	getsDefaultQueue := config.Webhook != nil && b.queues.hasDefault(o.GetNamespace()) && ray.ManagedByKubeRay(managedBy)
	return getsDefaultQueue && spec != nil && len(b.index.podsOf(o.GetUID())) == 0 &&
		(named || scheduler == "" || scheduler == corev1.DefaultSchedulerName)
}

// setService applies what a RayService says about one of its clusters. During an upgrade, the new cluster must not preempt the old one, and
// the service reports the status of the new cluster.
func setService(g *snapshot.Gang, rc *rayv1.RayCluster, s *rayv1.RayService) {
	g.RootOwner = rayRef("RayService", s)
	active, pending := s.Status.ActiveServiceStatus.RayClusterName, s.Status.PendingServiceStatus.RayClusterName
	g.Ray.ServesTraffic = rc.Name == active
	g.Ray.Surge = rc.Name == pending && active != ""
	g.ReportsForRootOwner = rc.Name == cmp.Or(pending, active)
	if !g.Ray.Surge || g.Suspended { // A new cluster that KubeRay created suspended must be resumed too.
		g.Ray.Suspendable = g.RootOwner
	}
}

// rayJobGang returns the gang of a RayJob, or nil if there is nothing to run. rc is nil while the job has no RayCluster, and the template
// in the job's spec is used instead.
func (b *rayGangBuilder) rayJobGang(j *rayv1.RayJob, rc *rayv1.RayCluster, members []*snapshot.Pod) *snapshot.Gang {
	finished := rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus)
	settings, hasOwners := b.ray.settingsOfJob(j, rc)
	members = b.withAdoptedPods(members, rc, settings.Queue)
	if !hasOwners && !slices.ContainsFunc(members, (*snapshot.Pod).IsBound) {
		return nil
	}
	isOurs := len(members) > 0 || isSuspendedByCapmgr(j) ||
		b.willSchedulePods(j, settings.Queue, j.Spec.ManagedBy, j.Spec.RayClusterSpec)
	if !isOurs || len(members) == 0 && finished && rc == nil || rc == nil && j.Spec.RayClusterSpec == nil {
		return nil
	}
	g := newRayGang("RayJob", j)
	g.Queue, g.RootOwner, g.ReportsForRootOwner = settings.Queue, g.Ref(), true
	setExpectedRuntime(g, settings.Annotations, j.Spec.ActiveDeadlineSeconds)
	g.Deleted = j.DeletionTimestamp != nil
	g.Finishing = g.Deleted || rc != nil && rc.DeletionTimestamp != nil
	g.Suspended = j.Spec.Suspend || rc != nil && ray.Suspended(rc)
	g.Ray.NeedsAllPodsToStart = slices.Contains(startingPhases, j.Status.JobDeploymentStatus)
	// A job that was created suspended, to wait for its admission, lacks capmgr's suspension annotation if the webhook was unavailable.
	createdSuspended := j.Status.StartTime == nil &&
		v1alpha1.Annotation(j.Annotations, v1alpha1.AdmissionAnnotation) == v1alpha1.AdmissionSuspendUntilAdmitted
	g.Ray.SuspendedByCapmgr = j.Spec.Suspend && (isSuspendedByCapmgr(j) || createdSuspended)
	g.Ray.SuspendedFor = suspendedFor(g, j)
	g.Ray.Net = ray.SafetyNetOf(j, settings.Annotations)
	g.Ray.Net.HasDeadline = j.Spec.ActiveDeadlineSeconds != nil
	setUndoneSuspension(g, j)
	switch {
	case isSuspendable(j):
		g.Ray.Suspendable = g.RootOwner
		g.Ray.StartSuspended = b.queues.admissionOf(b.queues.queueFor(j.Namespace, settings.Queue), settings.Annotations) == v1alpha1.AdmissionSuspendUntilAdmitted
	case finished && rc != nil && rc.DeletionTimestamp == nil:
		g.Ray.Suspendable = rayRef("RayCluster", rc)
		setIdleTimeout(g, rc)
	}
	if !finished {
		g.Ray.SuspensionObstacle = ray.SuspensionObstacle(j)
		b.setDeadline(g, j, settings)
	}
	if j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusValidationFailed {
		g.Invalid = "KubeRay rejects it: " + j.Status.Message
	}
	if rc == nil {
		rc = ray.ClusterOf(j)
	}
	b.describeCluster(g, rc, settings, members)
	if template := ray.SubmitterTemplate(j); template != nil && !finished {
		b.addSubmitter(g, template)
		complete(g)
	}
	return g
}

// startingPhases are the phases in which KubeRay waits for all replicas of the cluster before it submits the job.
var startingPhases = []rayv1.JobDeploymentStatus{rayv1.JobDeploymentStatusNew, rayv1.JobDeploymentStatusInitializing}

// suspendablePhases are the phases in which KubeRay suspends a RayJob.
var suspendablePhases = append(slices.Clone(startingPhases),
	rayv1.JobDeploymentStatusRunning, rayv1.JobDeploymentStatusSuspended)

// isSuspendable reports whether capmgr can suspend a RayJob now.
func isSuspendable(j *rayv1.RayJob) bool {
	return ray.CanSuspend(j) && slices.Contains(suspendablePhases, j.Status.JobDeploymentStatus)
}

// isSuspendedByCapmgr reports whether capmgr suspended an object and will resume it.
func isSuspendedByCapmgr(o metav1.Object) bool {
	suspension := snapshot.Suspension(v1alpha1.Annotation(o.GetAnnotations(), v1alpha1.SuspensionAnnotation))
	return suspension == snapshot.SuspendedUntilAdmitted || suspension == snapshot.SuspendedByPreemption
}

// suspendedFor returns why capmgr has suspended the owner of a gang. The annotation stays for a moment after the owner is resumed.
func suspendedFor(g *snapshot.Gang, owner metav1.Object) snapshot.Suspension {
	if !g.Suspended {
		return ""
	}
	return snapshot.Suspension(v1alpha1.Annotation(owner.GetAnnotations(), v1alpha1.SuspensionAnnotation))
}

func newRayGang(kind string, o metav1.Object) *snapshot.Gang {
	ref := rayRef(kind, o)
	return &snapshot.Gang{
		ID:         ref.GangID(),
		APIVersion: ref.APIVersion,
		Kind:       kind,
		Namespace:  ref.Namespace,
		Name:       ref.Name,
		UID:        ref.UID,
		Created:    o.GetCreationTimestamp().Time,
		LastStatus: o.GetAnnotations()[v1alpha1.StatusAnnotation],
	}
}

// describeCluster fills in a gang from its RayCluster. The RayCluster may not have been created yet.
func (b *rayGangBuilder) describeCluster(g *snapshot.Gang, rc *rayv1.RayCluster, s ray.Settings, members []*snapshot.Pod) {
	annotations := s.Annotations
	g.User = s.User
	if rc.UID != "" {
		g.Ray.Cluster = rayRef("RayCluster", rc)
	}
	g.Ray.ReplicasOwner, g.Ray.CreationError = ray.ReplicasOwnerOf(rc), creationError(rc)
	setDelays(g, annotations)
	setCheckpoints(g, annotations)
	if g.ExpectedRuntime == 0 {
		g.ExpectedRuntime = expectedRuntime(annotations)
	}
	g.Ray.Opportunistic = annotations[v1alpha1.ElasticAnnotation] == v1alpha1.ElasticOpportunistic
	g.Ray.Program.ToleratesLoss = annotations[v1alpha1.ToleratesWorkerLossAnnotation] == "true"
	g.Ray.SuspensionObstacle = cmp.Or(g.Ray.SuspensionObstacle, b.ray.obstacleOfGuests(rc))
	setPlacement(g, annotations)
	if conflict := ray.ReadFieldConflict(rc.Annotations); conflict.Paused(b.snapshot.Now) {
		g.Ray.FieldConflictUntil, g.Ray.FieldConflictManager, g.Ray.FieldConflictField = conflict.Until, conflict.Manager, conflict.Field
	}
	groups, err := ray.Groups(rc, b.convert.podRequests)
	if err != nil {
		g.Invalid = cmp.Or(g.Invalid, err.Error())
	}
	g.Groups, g.Members, g.Ray.UnmanagedPods = groups, members, b.unmanagedPods(rc)
	for _, p := range members {
		p.Gang = g.ID
	}
	anticipateSuspension(g)
	b.setDrainTimes(g, rc)
	b.setRayStatus(g, rc)
	b.checkScaleGates(g, rc)
	for k := range g.Groups {
		b.setTemplate(g, &g.Groups[k])
	}
	for _, j := range b.ray.jobsSelecting(rc) {
		b.addSubmitter(g, ray.SubmitterTemplate(j))
	}
	complete(g)
	g.Adopted = b.wasStartedByOthers(g)
	first := &corev1.Pod{Spec: rc.Spec.HeadGroupSpec.Template.Spec} // A gang without pods gets the priority that its head will have.
	if len(g.Members) > 0 {
		first = g.Members[0].Object
	}
	b.priorities.setPriority(g, s.Labels, first)
	if g.Ray.Surge { // The other cluster of the service uses the quota until it is deleted.
		g.Ray.BecomesNonPreemptible, g.NonPreemptible = g.NonPreemptible, false
	}
	for _, p := range g.Members {
		if !p.Terminating && (g.Suspended || isWorkerToDelete(g, p)) { // KubeRay will delete the pod.
			p.Terminating, p.EvictionRequested = true, p.Node != ""
		}
	}
}

// checkScaleGates reads the scale gates from the spec instead of trusting capmgr's own record of them. Ray's autoscaler replaces
// scaleStrategy as a whole, and so removes them.
func (b *rayGangBuilder) checkScaleGates(g *snapshot.Gang, rc *rayv1.RayCluster) {
	for k := range g.Groups {
		if w := g.Groups[k].Workers; w != nil && b.ray.storesScaleGates {
			w.ScaleGate = ray.HasScaleGate(&rc.Spec.WorkerGroupSpecs[w.Index])
		}
	}
}

// unmanagedPods counts the pending pods of a RayCluster that have the default scheduler name. Pods with any other name are not counted,
// because the user has chosen that name deliberately.
func (b *rayGangBuilder) unmanagedPods(rc *rayv1.RayCluster) (n int) {
	w := b.index.byKey[rc.UID]
	if w == nil {
		return 0
	}
	for _, p := range w.pods {
		if p.object.Spec.SchedulerName == corev1.DefaultSchedulerName && p.object.Spec.NodeName == "" && p.object.DeletionTimestamp == nil {
			n++
		}
	}
	return n
}

// isWorkerToDelete reports whether the spec of its RayCluster tells KubeRay to delete a worker, or another host of its
// replica.
func isWorkerToDelete(g *snapshot.Gang, p *snapshot.Pod) bool {
	grp := g.Group(p.Group)
	if grp == nil || grp.Workers == nil || len(grp.Workers.WorkersToDelete) == 0 {
		return false
	}
	names := grp.Workers.WorkersToDelete
	return slices.Contains(names, p.Name) ||
		p.Replica != "" && slices.ContainsFunc(g.Members, func(o *snapshot.Pod) bool {
			return o.Replica == p.Replica && o.Group == p.Group && slices.Contains(names, o.Name)
		})
}

// addSubmitter adds the pod that submits a job. KubeRay creates it when the cluster is ready, so it is not part of the
// minimum.
func (b *rayGangBuilder) addSubmitter(g *snapshot.Gang, template *corev1.Pod) {
	if grp := g.Group(ray.SubmitterGroup); grp != nil {
		grp.Desired++
		return
	}
	g.Groups = append(g.Groups, snapshot.Subgroup{
		Name:       ray.SubmitterGroup,
		Desired:    1,
		NotElastic: true,
		Request:    b.convert.podRequests(template),
		Template:   b.convert.plannedPod(template, ray.SubmitterGroup),
	})
}

// setTemplate completes the template of a group. An existing pod is the better template, because admission webhooks
// have changed it.
func (b *rayGangBuilder) setTemplate(g *snapshot.Gang, grp *snapshot.Subgroup) {
	object := withGPUToleration(grp.Template.Object)
	b.markOutdatedPods(g, grp.Name, object)
	if k := slices.IndexFunc(g.Members, func(p *snapshot.Pod) bool { return p.Group == grp.Name }); k >= 0 {
		object = withoutNode(g.Members[k].Object)
	}
	grp.Template = b.convert.plannedPod(object, grp.Name)
}

// withoutNode returns a shallow copy of a pod without what it got when it was created and bound: its name, UID, node and status.
func withoutNode(p *corev1.Pod) *corev1.Pod {
	p = new(*p)
	p.Name, p.UID, p.ResourceVersion, p.Spec.NodeName, p.Status = "", "", "", "", corev1.PodStatus{}
	p.Annotations = maps.Clone(p.Annotations)
	delete(p.Annotations, v1alpha1.GPUGroupsAnnotation)
	return p
}

// complete sets what can only be computed once all subgroups and members are known: the order of the members, the gang ID in the templates,
// and the hash.
func complete(g *snapshot.Gang) {
	order := map[string]int{}
	for k, grp := range g.Groups {
		order[grp.Name] = k
		if grp.Template != nil {
			grp.Template.Gang = g.ID
		}
	}
	slices.SortFunc(g.Members, func(x, y *snapshot.Pod) int {
		return cmp.Or(cmp.Compare(order[x.Group], order[y.Group]),
			x.Created.Compare(y.Created), cmp.Compare(x.Name, y.Name))
	})
	g.PodSetHash = podSetHash(g)
}

// setIdleTimeout reads how long a cluster may be idle before it is suspended, by Ray's autoscaler or by capmgr.
func setIdleTimeout(g *snapshot.Gang, rc *rayv1.RayCluster) {
	g.Ray.IdleTermination = ray.IdleTerminationOf(rc)
	text := v1alpha1.Annotation(rc.Annotations, v1alpha1.IdleTimeoutAnnotation)
	if text == "" || g.Ray.IdleTermination.After > 0 {
		return
	}
	d, err := v1alpha1.ParseDuration(text)
	if err != nil || d <= 0 {
		g.Invalid = fmt.Sprintf("annotation %s: %q is not a duration such as 30m",
			v1alpha1.KeyIn(rc.Annotations, v1alpha1.IdleTimeoutAnnotation), text)
		return
	}
	g.Ray.IdleTimeout = d
}
