package decision

import (
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/bench/usage"
)

// Full is a running manager of a cluster in which all GPUs are used, and whose node group has its maximum size. Each
// node has ten pods: a RayCluster or two Jobs, and pods of DaemonSets. For every five nodes, a Job waits.
type Full struct {
	*manager

	BytesPerPod float64 // of the manager, without the API objects

	topology *Topology
	teams    []string
	objects  map[string]metav1.Object
	now      time.Time
	steps    []plan.Step // These are the steps of the last plan.
	// evaluated is the work that the last decision has counted. Unlike its time, that is the same on every machine.
	evaluated int64
}

// Event changes a Full cluster. It can happen in as many rounds as the cluster has nodes.
type Event struct {
	Name   string
	happen func(f *Full, round int)
}

// Events are the changes after which a decision is measured.
var Events = []Event{
	{"a pod is ready", func(f *Full, round int) {
		p := f.pod(f.topology.Jobs[round].Name + "-0")
		p.Status.Conditions = append(p.Status.Conditions,
			corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue})
		f.store(p)
	}},
	{"a job arrives", func(f *Full, round int) { f.store(f.addWaiting(round).objects(f.now)...) }},
	{"a job preempts", func(f *Full, round int) {
		j := f.topology.addJob(f.teams[round%len(f.teams)], gpusPerNode, "", "")
		j.Urgent = true
		f.store(j.objects(f.now)...)
	}},
	{"a job ends", func(f *Full, round int) { f.remove(f.topology.Jobs[round]) }},
	{"a node joins", func(f *Full, round int) { f.store(newNode(fmt.Sprint("new-", round), round)) }},
	{"a quota changes", func(f *Full, round int) {
		q := f.topology.Queues[0]
		q.Quota += float64(1 + round%2)
		f.store(q.object())
	}},
}

// NewFull returns a cluster with a queue for every 25 nodes after its first decision. nodes is a multiple of 250.
func NewFull(nodes int, knownRuntimes bool) (f *Full, err error) {
	t := newTopology(nodes, Work{})
	t.Purchased = true
	f = &Full{topology: t, teams: t.addTeams(nodes/250, 10), now: epoch}
	objects := f.populate()
	if knownRuntimes {
		t.declareRuntimes()
	}
	objects = append(objects, t.Objects()...)
	f.objects = make(map[string]metav1.Object, len(objects))

	before := usage.LiveHeap()
	f.manager, err = newManager(t)
	if err != nil {
		return nil, err
	}
	f.store(objects...)
	f.cache.Advance(f.now)
	f.decide(f.cache.Snapshot())
	f.BytesPerPod = (usage.LiveHeap() - before) / float64(10*nodes)
	return f, nil
}

// populate adds the jobs, and returns the DaemonSet with its pods.
func (f *Full) populate() []metav1.Object {
	t := f.topology
	set := &metav1.PartialObjectMetadata{ObjectMeta: metaOf(metav1.NamespaceSystem, "daemon", epoch)}
	owner := metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("DaemonSet"))
	objects := []metav1.Object{set}
	for k, node := range t.Nodes {
		team, daemons := f.teams[k%len(f.teams)], 2
		pods := slices.Repeat([]string{node}, 1+gpusPerNode)
		if k%3 == 0 {
			t.addJob(team, 1, pods...).Ray = true
			daemons = 1
		} else {
			t.addJob(team, 1, pods[:gpusPerNode/2]...)
			t.addJob(team, 1, pods[:gpusPerNode/2]...)
		}
		for d := range daemons {
			p := &corev1.Pod{ObjectMeta: metaOf(set.Namespace, fmt.Sprint(node, "-", d), epoch), Spec: Role{GPUs: 0}.template().Spec}
			p.OwnerReferences, p.Spec.SchedulerName = []metav1.OwnerReference{*owner}, corev1.DefaultSchedulerName
			bind(p, node, epoch)
			objects = append(objects, p)
		}
	}
	for k := range len(t.Nodes) / 5 {
		f.addWaiting(k)
	}
	return objects
}

func (f *Full) addWaiting(k int) *Job {
	return f.topology.addJob(f.teams[k%len(f.teams)], 1, make([]string, gpusPerNode/2)...)
}

// After lets an event happen a second after the last one. It returns the time until there is a plan, whose pods it then
// binds. A job that preempts is deleted again, so that its victims stay.
func (f *Full) After(e Event, round int) (time.Duration, Work) {
	f.now = f.now.Add(time.Second)
	var p *plan.Plan
	took := usage.Thread(func() {
		e.happen(f, round)
		f.cache.Advance(f.now)
		p = f.decide(f.cache.Snapshot())
	})
	f.steps, f.evaluated = p.Steps, p.Evaluated
	for _, step := range p.Steps {
		if b, ok := step.(plan.Bind); ok {
			for _, a := range b.Assignments {
				pod := f.pod(a.Pod)
				bind(pod, a.Node, f.now)
				f.store(pod)
			}
		}
	}
	if last := f.topology.Jobs[len(f.topology.Jobs)-1]; last.Urgent {
		f.remove(last)
	}
	return took, workOf(p)
}

func (f *Full) remove(j Job) {
	for _, o := range slices.Backward(j.objects(f.now)) {
		if stored := f.objects[o.GetName()]; stored != nil {
			f.handlerOf(o).OnDelete(stored)
			delete(f.objects, o.GetName())
		}
	}
}

// pod returns a copy of a pod.
func (f *Full) pod(name string) *corev1.Pod {
	p, _ := f.objects[name].(*corev1.Pod)
	return p.DeepCopy()
}

func (f *Full) store(objects ...metav1.Object) {
	for _, o := range objects {
		f.objects[o.GetName()] = o
	}
	f.put(objects...)
}
