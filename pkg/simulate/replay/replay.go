// Package replay runs the jobs of a trace with capmgr and with three baselines, and compares their costs and waits.
//
// capmgr runs in a simulate.World (replay.go), while the baselines have a much simpler model of their own (baseline.go). All
// systems record their jobs in a ledger, so that they are measured in the same way.
package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// Replay describes a trace and the cluster that it runs on. The jobs, the cloud and the prices are the same for all systems.
type Replay struct {
	Config *v1alpha1.Config
	Jobs   []Job

	// Queues need not contain every queue that the jobs name. Missing queues are created with no quota, no limit and equal weights.
	Queues []*queuev2.Queue
	// Groups returns new node groups without instances. Each system calls it, because a run changes the groups.
	Groups func() map[string]*simulate.Group
	// BootTime returns how long an instance takes from its launch until its GPUs can be used.
	BootTime func(g *simulate.Group, i *simulate.Instance) time.Duration
	// PullTime is how long the first pod on each node waits for the image, which all jobs share.
	PullTime time.Duration

	// Refusals are the times in which the cloud has no capacity.
	Refusals []Refusal
	// SpotLifetimes has the mean time until an instance is interrupted, for each node group that uses Spot instances.
	SpotLifetimes map[string]time.Duration
	// SpotShortage, if it is not zero, lets each of these groups lose all its instances together, and then stay empty for this long. It must
	// be shorter than their lifetimes.
	SpotShortage time.Duration

	Baselines BaselineSettings
	// Spot, if it is not empty, takes the choice between Spot and on-demand instances away from capmgr.
	Spot SpotRule
	// SpareFactor, if it is not zero, gives capmgr a CapacityBuffer with this factor in the queue of the first job.
	SpareFactor float64
	// WithoutForecasts leaves out the forecasts of start times. They take most of the time, and change no decision.
	WithoutForecasts bool
	// Progress is called from time to time with the number of finished jobs. It may be nil.
	Progress func(finished int)

	// isCanceled stops the baselines early. Only Compare sets it.
	isCanceled func() bool
}

// traceStart is the time at which a trace begins.
var traceStart = time.Date(2026, time.January, 5, 0, 0, 0, 0, time.UTC)

// A pod requests this much CPU and memory for each of its GPUs. The amounts are small enough for pods to use every GPU of the
// common instance types.
const (
	milliCPUPerGPU  = 3000
	memoryMiBPerGPU = 12 << 10
)

// firstSerial is chosen so that all instance names have the same length, which makes sorting them faster.
const firstSerial = 10000

// Namespace is the namespace of all jobs of a trace.
const Namespace = "trace"

// capmgrRun is the run of a trace with capmgr.
type capmgrRun struct {
	*Replay
	*ledger

	world *simulate.World
	clock *simulate.Clock

	byGang         map[snapshot.GangID]*run
	lastSubmission time.Time
	announcer      *announcer
	// statuses come from the last plan.
	statuses []*plan.Status

	deferred   backlog
	deferAbove int
	// created has the jobs that capmgr has been given. Finished ones are removed from time to time.
	created []*run
}

// Capmgr runs the jobs with capmgr's real scheduler.
func (r *Replay) Capmgr(ctx context.Context) (*Result, Announcements, error) {
	c, err := r.newCapmgrRun()
	if err != nil {
		return nil, Announcements{}, err
	}
	err = c.runToEnd(ctx)
	announcements, forecastError := c.announcer.finish(c.runs)
	result := c.result("capmgr")
	result.Obstacle = c.obstacle()
	for _, name := range slices.Sorted(maps.Keys(c.world.Groups)) {
		r.noteSpot(result, c.world.Groups[name])
	}
	return result, announcements, errors.Join(err, forecastError)
}

func (r *Replay) newCapmgrRun() (*capmgrRun, error) {
	w, err := simulate.New(r.Config, r.groups(), traceStart)
	if err != nil {
		return nil, err
	}
	w.JobsNeverWait = true
	w.LimitPods(maxTracePods, fmt.Errorf("the jobs have more than %d pods at once; simulate a shorter trace", maxTracePods))
	for _, q := range r.queues() {
		w.PutQueue(q.DeepCopy())
	}
	c := &capmgrRun{Replay: r, world: w, byGang: map[snapshot.GangID]*run{}, announcer: newAnnouncer(r), deferAbove: r.wholeBacklog()}
	c.clock = &simulate.Clock{World: w, BootTime: r.BootTime, Applied: c.applied, Booted: c.booted}
	c.ledger = r.newLedger(&c.clock.Events, c.submit)
	if r.SpareFactor > 0 {
		c.createBuffer()
	}
	return c, nil
}

// obstacle says why a job still waits at the end of the run, or returns "" if no job does.
func (r *capmgrRun) obstacle() string {
	for _, s := range r.statuses {
		if job := r.byGang[s.Gang.GangID()]; job != nil && job.finished.IsZero() && s.Pending() {
			return fmt.Sprintf("The status of job %s is %s", job.Name, s.Sentence())
		}
	}
	return ""
}

// runToEnd runs until all jobs have finished and their nodes are terminated.
func (r *capmgrRun) runToEnd(ctx context.Context) error {
	for next := r.clock.Next(); ctx.Err() == nil && !r.isOver(next); next = r.clock.Next() {
		if err := r.clock.StepTo(next); err != nil {
			return err
		}
		if err := r.admitDeferred(); err != nil {
			return err
		}
		r.advance(r.world.Now, r.level())
		if len(r.deferred.keys) == 0 { // A forecast would overlook the deferred jobs.
			r.announcer.estimate(r.world, r.lastSubmission, r.waitingJobs)
		}
		if r.Progress != nil {
			r.Progress(r.finished)
		}
	}
	return ctx.Err()
}

// createBuffer creates a CapacityBuffer with the spare factor, for pods like those of the jobs.
func (r *capmgrRun) createBuffer() {
	job := Job{Name: "spare"}.Manifest(r.queueOf(r.Jobs[0]), r.Config.SchedulerNames[0])
	r.world.PutPodTemplate(&corev1.PodTemplate{ObjectMeta: job.ObjectMeta, Template: job.Spec.Template})
	buffer := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.BufferAPIVersion,
		"kind":       v1alpha1.BufferKind,
		"metadata":   map[string]any{"namespace": job.Namespace, "name": job.Name},
		"spec": map[string]any{
			"provisioningStrategy": v1alpha1.BufferStrategy,
			"podTemplateRef":       map[string]any{"name": job.Name},
		},
	}}
	buffer.SetLabels(job.Labels)
	buffer.SetAnnotations(map[string]string{v1alpha1.SpareFactorAnnotation: fmt.Sprint(r.SpareFactor)})
	r.world.PutBuffer(buffer)
}

// booted schedules the interruption of a Spot instance. The node is tainted when the notice arrives, as the executor would do,
// and is deleted spotNotice later.
func (r *capmgrRun) booted(g *simulate.Group, i *simulate.Instance) {
	at, w := r.interruptedAt(g, i), r.world
	if at.IsZero() {
		return
	}
	r.clock.At(at, func() error {
		if w.Node(i.Node) == nil {
			return nil
		}
		return w.ChangeNode(i.Node, func(n *corev1.Node) {
			n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{
				Key:    v1alpha1.InterruptionTaint,
				Value:  cloud.SpotInterruption,
				Effect: corev1.TaintEffectNoSchedule,
			})
		})
	})
	r.clock.At(at.Add(spotNotice), func() error {
		if w.Node(i.Node) == nil {
			return nil
		}
		for _, p := range w.PodsOn(i.Node) { // A job does not outlive its node, even if capmgr has not evicted it.
			if owner := metav1.GetControllerOf(p); owner != nil && owner.Kind == "Job" && p.DeletionTimestamp == nil {
				r.stop(r.byGang[gangOfJob(owner.Name, owner.UID)], w.Now, killed)
			}
		}
		return w.DeleteNode(i.Node)
	})
}

// queues returns the configured queues, and one for each other name that jobs use.
func (r *Replay) queues() []*queuev2.Queue {
	queues, known := slices.Clone(r.Queues), map[string]bool{}
	for _, q := range queues {
		known[q.Name] = true
	}
	free := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited}
	for _, j := range r.Jobs {
		if name := r.queueOf(j); !known[name] {
			known[name] = true
			queues = append(queues, &queuev2.Queue{
				ObjectMeta: metav1.ObjectMeta{Name: name},
				Spec: queuev2.QueueSpec{Resources: &queuev2.QueueResources{
					GPU:    queuev2.QueueResource{Limit: queuev2.Unlimited, OverQuotaWeight: 1},
					CPU:    free,
					Memory: free,
				}},
			})
		}
	}
	return queues
}

func (r *Replay) queueOf(j Job) string { return cmp.Or(j.Queue, r.Config.DefaultQueue, "default") }

// Manifest returns a Kubernetes Job whose pods start together.
func (j Job) Manifest(queue, schedulerName string) *batchv1.Job {
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{
		Namespace:   Namespace,
		Name:        j.Name,
		Labels:      map[string]string{v1alpha1.QueueLabel: queue},
		Annotations: map[string]string{v1alpha1.BatchMinMemberAnnotation: fmt.Sprint(j.pods())},
	}}
	if j.Expected > 0 {
		job.Annotations[v1alpha1.ExpectedRuntimeAnnotation] = j.Expected.String()
	}
	job.Spec.Parallelism = ptr.To(int32(j.pods())) //nolint:gosec // ReadTrace limits it
	gpus := int64(j.podSize())
	job.Spec.Template.Spec = corev1.PodSpec{
		SchedulerName: schedulerName,
		Tolerations:   []corev1.Toleration{{Key: v1alpha1.GPUResource, Operator: corev1.TolerationOpExists}},
		Containers: []corev1.Container{
			{Name: "main", Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
				corev1.ResourceCPU:    *resource.NewMilliQuantity(gpus*milliCPUPerGPU, resource.DecimalSI),
				corev1.ResourceMemory: *resource.NewQuantity(gpus*memoryMiBPerGPU<<20, resource.BinarySI),
				v1alpha1.GPUResource:  *resource.NewQuantity(gpus, resource.DecimalSI),
			}}},
		},
	}
	if j.GPUModel != "" {
		job.Spec.Template.Labels = map[string]string{models.Label: j.GPUModel}
	}
	if j.hasCheckpoints() { // Without this policy, a real Job would fail at its seventh evicted pod instead of resuming.
		job.Spec.PodFailurePolicy = &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{{
			Action:          batchv1.PodFailurePolicyActionIgnore,
			OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}},
		}}}
	}
	if j.CheckpointInterval > 0 {
		job.Annotations[v1alpha1.CheckpointIntervalAnnotation] = j.CheckpointInterval.String()
	}
	if j.CheckpointTime > 0 {
		job.Annotations[v1alpha1.CheckpointTimeAnnotation] = j.CheckpointTime.String()
		job.Spec.Template.Spec.TerminationGracePeriodSeconds = new(int64(j.CheckpointTime.Seconds()))
	}
	return job
}

// create creates the Job.
func (r *capmgrRun) create(state *run) {
	job := state.Manifest(r.queueOf(state.Job), r.Config.SchedulerNames[0])
	if selected := r.Spot.capacityTypeOf(state.Job); selected != "" {
		job.Spec.Template.Spec.NodeSelector = map[string]string{capacityTypeLabel: selected}
	}
	job.CreationTimestamp = metav1.NewTime(state.submitted)
	r.created = append(r.created, state)
	r.world.PutJob(job)
	state.gang = gangOfJob(job.Name, job.UID)
	r.byGang[state.gang], r.lastSubmission = state, r.world.Now
}

func gangOfJob(name string, uid types.UID) snapshot.GangID {
	return snapshot.ObjectRef{Kind: "Job", Namespace: Namespace, Name: name, UID: string(uid)}.GangID()
}

// applied records which jobs a plan has started and stopped, and which start times it announces.
func (r *capmgrRun) applied(p *plan.Plan) {
	w := r.world
	r.statuses = p.Statuses
	for _, step := range p.Steps {
		switch s := step.(type) {
		case plan.Evict:
			r.stop(r.byGang[s.Gang.GangID()], w.Now, r.causeOf(s))
		case plan.Bind:
			job := r.byGang[s.Gang.GangID()]
			nodes := r.nodesOf(s.Gang)
			for _, node := range nodes {
				r.pull(job, node, w.Now)
			}
			if job.started.IsZero() && len(nodes) >= job.pods() {
				r.start(job, w.Now, &r.clock.Events, func() error { return w.CompleteJob(Namespace, job.Name) })
			}
		}
	}
	for _, s := range p.Statuses {
		if s.ETA.IsZero() || !s.Pending() {
			continue
		}
		if job := r.byGang[s.Gang.GangID()]; job != nil && job.first.IsZero() {
			r.announcer.tell(job, w.Now, s.ETA)
		}
	}
}

func (r *capmgrRun) causeOf(e plan.Evict) stopCause {
	hasNotice := func(p *corev1.Pod) bool {
		n := r.world.Node(p.Spec.NodeName)
		return n != nil && slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == v1alpha1.InterruptionTaint })
	}
	switch {
	case slices.ContainsFunc(store.Owned[*corev1.Pod](r.world.Objects, types.UID(e.Gang.UID)), hasNotice):
		return interrupted
	case e.Relocates:
		return moved
	case e.Beneficiary.UID == "":
		return interrupted
	}
	return preempted
}

// nodesOf returns the node of each bound pod of a Job that is not being deleted.
func (r *capmgrRun) nodesOf(job snapshot.ObjectRef) (nodes []string) {
	for _, p := range store.Owned[*corev1.Pod](r.world.Objects, types.UID(job.UID)) {
		if p.Spec.NodeName != "" && p.DeletionTimestamp == nil {
			nodes = append(nodes, p.Spec.NodeName)
		}
	}
	return nodes
}

// level returns the current state of the cluster. It can use the last snapshot, because the plan for that snapshot changed nothing.
func (r *capmgrRun) level() level {
	s, l := r.world.Decided(), level{waiting: r.waiting}
	for _, n := range s.Nodes {
		running, incomplete := 0, 0
		for _, p := range n.Pods {
			if gpus := int(p.Request.MilliGPU / 1000); r.isRunning(p) {
				running += gpus
			} else {
				incomplete += gpus
			}
		}
		l.addNode(int(n.Allocatable.MilliGPU/1000), running, incomplete,
			!n.Usable, priceOf(s.NodeGroup(n.Group), n.InstanceID))
	}
	for _, g := range s.NodeGroups {
		for _, i := range g.Instances {
			if i.Node == "" && g.Template != nil {
				l.addNode(int(g.Template.Allocatable.MilliGPU/1000), 0, 0, true, priceOf(g, i.ID))
			}
		}
	}
	return l
}

func (r *capmgrRun) isRunning(p *snapshot.Pod) bool {
	state := r.byGang[p.Gang]
	return state != nil && !state.started.IsZero() && !p.Terminating
}

// priceOf returns the hourly price of an instance. Reserved instances count as free, because their cost does not depend on the scheduler.
func priceOf(g *snapshot.NodeGroup, instance string) float64 {
	if g == nil || g.IsReserved(instance) {
		return 0
	}
	return float64(g.Price) / 1e6
}
