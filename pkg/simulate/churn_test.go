package simulate

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

const churnConfig = `apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {}}
nodeGroups:
- {name: a-g5-12xlarge, provider: aws, aws: {autoScalingGroup: a}, maxNodes: 3}
- {name: b-g5-4xlarge, provider: aws, aws: {autoScalingGroup: b}, maxNodes: 6}
`

// churn is a cluster in which workloads, namespaces, queues and nodes come and go, each with a new name. At midnight,
// only its services run: always equally many, but more and more of them were once resumed.
type churn struct {
	*World

	b        testing.TB
	random   *rand.Rand
	history  overview.History
	ends     timeline.Events
	queues   []string
	services []func() error // end them, the oldest first
	standbys []*standby     // follow the cluster before each decision

	days, submitted, booted, resumed, evicted int
}

func newChurn(b testing.TB) *churn {
	b.Helper()
	c := &churn{b: b, random: rand.New(rand.NewPCG(1, 2))} //nolint:gosec // the same cluster in each run
	loaded, _, err := v1alpha1.ParseConfig([]byte(churnConfig))
	c.check(err)
	groups, err := GroupsOf(loaded, nil, nil)
	c.check(err)
	c.World, err = New(loaded, groups, time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC))
	c.check(err)
	c.LimitPods(1<<30, nil)
	c.putQueue("services")
	for k := range 3 {
		c.putQueue(fmt.Sprint("team-", k))
		n := fit.Template(fmt.Sprint("own-", k), fit.NodeTemplate{InstanceType: "own", MaxPods: 110,
			Allocatable: snapshot.Resources{MilliCPU: 64_000, Memory: 256 << 30}})
		n.UID = ""
		c.PutNode(n)
	}
	for range 30 {
		c.services = append(c.services, c.putRayJob(c.newMeta("services"), c.rayCluster(1, 0), false))
	}
	return c
}

func (c *churn) check(err error) {
	if err != nil {
		c.b.Fatal(err)
	}
}

// day simulates a day in steps of half an hour.
func (c *churn) day() {
	c.days++
	c.check(c.services[0]())
	c.services = append(c.services[1:], c.putRayJob(c.newMeta("services"), c.rayCluster(1, 0), true))
	teams := len(c.queues)
	for k := range 3 {
		c.putQueue(fmt.Sprintf("project-%d-%d", c.days, k))
	}
	for step := range 48 {
		c.Advance(c.Now.Add(30 * time.Minute))
		c.boot()
		c.check(c.ends.Run(c.Now))
		if step < 40 {
			for range c.random.IntN(5) {
				c.submit()
			}
			c.disturb()
		}
		if step == 24 {
			c.compareWithNewScheduler()
		}
		c.schedule()
	}
	for _, name := range c.queues[teams:] {
		c.check(c.DeleteQueue(name))
	}
	c.queues = c.queues[:teams]
	c.schedule()
	for _, g := range c.Groups { // what the simulated cloud keeps
		clear(g.tokens)
	}
}

// boot registers the nodes that were bought, each with a slightly different memory.
func (c *churn) boot() {
	for _, name := range sorted(c.Groups) {
		g := c.Groups[name]
		for _, i := range g.Instances {
			if i.Node != "" || i.Terminating {
				continue
			}
			c.booted++
			c.advertise(g, c.register(g, i, func(n *corev1.Node) {
				memory := n.Status.Allocatable.Memory().Value() - 4096*int64(c.booted)
				n.Status.Allocatable[corev1.ResourceMemory] = *resource.NewQuantity(memory, resource.BinarySI)
			}))
		}
	}
	c.manager.pollCloud()
}

// disturb loses nodes, refuses launches and backs off binds.
func (c *churn) disturb() {
	g := c.Groups[sorted(c.Groups)[c.random.IntN(len(c.Groups))]]
	g.LaunchError = nil
	switch c.random.IntN(8) {
	case 0:
		g.LaunchError = cloud.ErrInsufficientCapacity
	case 1:
		if len(g.Instances) > 0 && g.Instances[0].Node != "" {
			c.check(c.DeleteNode(g.Instances[0].Node))
		}
	case 2:
		gangs := c.Snapshot().Gangs
		c.manager.cache.BackOffStart(gangs[c.random.IntN(len(gangs))].ID, c.Now.Add(time.Minute), snapshot.StartFailure{})
	}
}

func (c *churn) schedule() {
	for range maxCycles {
		for _, s := range c.standbys {
			s.follow(c.World)
		}
		p := c.Decide()
		c.history.Add(overview.Input{Snapshot: c.Decided(), Plan: p, History: &c.history})
		c.check(c.Apply(p))
		for _, step := range p.Steps {
			switch step.(type) {
			case plan.Resume:
				c.resumed++
			case plan.Evict:
				c.evicted++
			}
		}
		if len(p.Steps) == 0 {
			return
		}
	}
}

// compareWithNewScheduler checks that nothing which the scheduler keeps changes a plan.
func (c *churn) compareWithNewScheduler() {
	got := c.Decide()
	c.manager.fit.Begin(c.Decided())
	want := scheduler.New(c.manager.fit).Decide(c.Decided())
	if !slices.EqualFunc(got.Steps, want.Steps, func(a, b plan.Step) bool { return a.String() == b.String() }) {
		c.b.Errorf("day %d: the steps are %v, and those of a new scheduler %v", c.days, got.Steps, want.Steps)
	}
}

func (c *churn) putQueue(name string) {
	free := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited, OverQuotaWeight: 1}
	gpu := queuev2.QueueResource{Quota: 3, Limit: queuev2.Unlimited, OverQuotaWeight: 1}
	c.PutQueue(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: queuev2.QueueSpec{Resources: &queuev2.QueueResources{GPU: gpu, CPU: free, Memory: free}}})
	c.queues = append(c.queues, name)
}

// submit creates a Job, a RayCluster or a RayJob that ends within three hours.
func (c *churn) submit() {
	meta, pods := c.newMeta(c.queues[1+c.random.IntN(len(c.queues)-1)]), 1+c.random.Int32N(6)
	runtime := time.Duration(30+c.random.IntN(150)) * time.Minute
	var end func() error
	switch c.random.IntN(3) {
	case 0:
		meta.Annotations[v1alpha1.BatchMinMemberAnnotation] = fmt.Sprint(pods)
		meta.Annotations[v1alpha1.ExpectedRuntimeAnnotation] = runtime.String()
		c.PutJob(&batchv1.Job{
			ObjectMeta: meta, Spec: batchv1.JobSpec{Parallelism: &pods, Template: c.template(500, 1)},
		})
		end = func() error { return c.CompleteJob(meta.Namespace, meta.Name) }
	case 1:
		c.PutRayCluster(&rayv1.RayCluster{ObjectMeta: meta, Spec: *c.rayCluster(pods, 1)})
		end = func() error { return c.DeleteRayCluster(meta.Namespace, meta.Name) }
	default:
		end = c.putRayJob(meta, c.rayCluster(pods, 1), c.random.IntN(2) == 0)
	}
	c.ends.Add(c.Now.Add(runtime), end)
}

// putRayJob creates a RayJob, and returns the function that ends and deletes it.
func (c *churn) putRayJob(meta metav1.ObjectMeta, cluster *rayv1.RayClusterSpec, suspended bool) func() error {
	if suspended { // as the webhook does
		meta.Annotations[v1alpha1.SuspensionAnnotation] = string(snapshot.SuspendedUntilAdmitted)
	}
	c.PutRayJob(&rayv1.RayJob{ObjectMeta: meta,
		Spec: rayv1.RayJobSpec{ShutdownAfterJobFinishes: true, RayClusterSpec: cluster, Suspend: suspended}})
	return func() error {
		err := c.EndRayJob(meta.Namespace, meta.Name, false)
		c.Delete(store.Get[*rayv1.RayJob](c.Objects, meta.Namespace, meta.Name))
		return err
	}
}

func (c *churn) newMeta(queue string) metav1.ObjectMeta {
	c.submitted++
	return metav1.ObjectMeta{Namespace: fmt.Sprint("day-", c.days), Name: fmt.Sprint("work-", c.submitted),
		Labels: inQueue(queue), Annotations: map[string]string{}}
}

func inQueue(name string) map[string]string { return map[string]string{v1alpha1.QueueLabel: name} }

func (c *churn) rayCluster(workers int32, gpus int64) *rayv1.RayClusterSpec {
	return &rayv1.RayClusterSpec{HeadGroupSpec: rayv1.HeadGroupSpec{Template: c.template(500, 0)},
		WorkerGroupSpecs: []rayv1.WorkerGroupSpec{{GroupName: "workers", Template: c.template(1000, gpus),
			Replicas: &workers, MinReplicas: new(max(1, workers/2)), MaxReplicas: &workers}}}
}

func (c *churn) template(milliCPU, gpus int64) corev1.PodTemplateSpec {
	requests := corev1.ResourceList{corev1.ResourceCPU: *resource.NewMilliQuantity(milliCPU, resource.DecimalSI),
		corev1.ResourceMemory: resource.MustParse("1Gi")}
	spec := corev1.PodSpec{SchedulerName: c.Config.SchedulerNames[0],
		Containers: []corev1.Container{{Name: "main", Resources: corev1.ResourceRequirements{Requests: requests}}}}
	if gpus > 0 {
		requests[v1alpha1.GPUResource] = *resource.NewQuantity(gpus, resource.DecimalSI)
		spec.Tolerations = []corev1.Toleration{{Key: v1alpha1.GPUResource, Operator: corev1.TolerationOpExists}}
	}
	return corev1.PodTemplateSpec{Spec: spec}
}
