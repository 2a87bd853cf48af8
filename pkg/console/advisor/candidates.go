package advisor

import (
	"fmt"
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// candidate is a change to the cluster that is worth a simulation.
type candidate struct {
	name message.Text
	// commands make the change, and needs has the permissions for them. A change that no command can make has where instead.
	commands []string
	needs    []overview.Permission
	where    message.Text

	// These fields make the change in a simulation. configured has the limits to raise in the configuration.
	edits               []edit
	configured          []limits.Raise
	liftsPurchaseLimits bool
	// deleted is the workload to delete, if there is one.
	deleted snapshot.ObjectRef
}

// edit changes the object that has a UID.
type edit struct {
	uid    string
	change func(metav1.Object)
}

// and returns a candidate that makes the changes of both.
func (c candidate) and(other candidate) candidate {
	return candidate{
		name:     message.Sentences(c.name, other.name),
		commands: slices.Concat(c.commands, other.commands),
		needs:    slices.Concat(c.needs, other.needs),
		where:    message.Sentences(c.where, other.where),
		edits:    slices.Concat(c.edits, other.edits),

		configured:          slices.Concat(c.configured, other.configured),
		liftsPurchaseLimits: c.liftsPurchaseLimits || other.liftsPurchaseLimits,
	}
}

// world returns a simulation of a cluster in which the change has just been made.
func (c candidate) world(s *simulate.ClusterSnapshot, config *v1alpha1.Config) (*simulate.World, error) {
	s, config = c.apply(s, config)
	w, err := s.NewWorld(config, nil)
	if err != nil {
		return nil, err
	}
	// The job is deleted from the World instead of the snapshot, so that its pods take their time to terminate.
	if job := store.Get[*rayv1.RayJob](w.Objects, c.deleted.Namespace, c.deleted.Name); job != nil {
		w.Delete(job)
	}
	return w, nil
}

// apply returns copies of a cluster and its configuration that have the edits and the raised limits.
func (c candidate) apply(s *simulate.ClusterSnapshot, config *v1alpha1.Config) (*simulate.ClusterSnapshot, *v1alpha1.Config) {
	changed := *s
	changed.Objects = slices.Clone(s.Objects)
	for _, e := range c.edits {
		for k, o := range changed.Objects {
			if original, err := meta.Accessor(o); err != nil || string(original.GetUID()) != e.uid {
				continue
			}
			changed.Objects[k] = o.DeepCopyObject()
			if accessor, err := meta.Accessor(changed.Objects[k]); err == nil {
				e.change(accessor)
			}
		}
	}
	if c.liftsPurchaseLimits {
		return changed.WithoutLimits(config)
	}
	config = config.DeepCopy()
	for _, r := range c.configured {
		raiseIn(config, r)
	}
	return &changed, config
}

// candidatesFor returns the changes to simulate for a gang. Each inner list has alternatives, of which only the first that helps
// is shown.
func candidatesFor(in overview.Input, cluster *simulate.ClusterSnapshot, id snapshot.GangID) (all [][]candidate) {
	g := in.Snapshot.Gang(id)
	// A simulation assumes that pods work, so any change that ends the pause after a failed start would seem to repair its cause.
	if g == nil || in.Snapshot.Now.Before(g.StartBackoffUntil) {
		return nil
	}
	remedy := whatif.RemedyFor(in.Snapshot, in.Plan, g)
	limit := raiseGPULimits(in, remedy)
	if len(limit.edits) > 0 {
		all = append(all, []candidate{limit})
	}
	var purchases []candidate
	for _, c := range allowPurchases(in, cluster, g, remedy.Scaling) {
		purchases = append(purchases, limit.and(c))
	}
	all = append(all, purchases)
	for _, c := range slices.Concat(deleteFinished(in.Snapshot, g), changeWorkload(in, g)) {
		all = append(all, []candidate{c})
	}
	return all
}

// deleteFinished returns a change for each finished RayJob that still holds GPUs and that capmgr may not evict. Each change takes a
// simulation, so only a few are returned, those in the queue of the waiting gang first.
func deleteFinished(s *snapshot.Snapshot, waiting *snapshot.Gang) []candidate {
	const atMost = 3
	holdsGPUs := func(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating && p.Request.MilliGPU > 0 }
	var own, others []candidate
	for _, g := range s.Gangs {
		if g.End == nil || g.Kind != "RayJob" || !g.NonPreemptible || !slices.ContainsFunc(g.Members, holdsGPUs) {
			continue
		}
		c := candidate{
			name:     message.Format("Delete the finished %s if its logs are no longer needed", g.Ref().Mention()),
			commands: []string{overview.Command("kubectl", "-n", g.Namespace, "delete", "rayjob", g.Name)},
			needs:    []overview.Permission{overview.WorkloadPermission("delete", g.Ref())},
			deleted:  g.Ref(),
		}
		if g.Queue == waiting.Queue {
			own = append(own, c)
		} else {
			others = append(others, c)
		}
	}
	all := slices.Concat(own, others)
	return all[:min(len(all), atMost)]
}

// changeWorkload returns the changes that the owner of a gang can make. Only Ray workloads can be changed while they wait.
func changeWorkload(in overview.Input, g *snapshot.Gang) (all []candidate) {
	owner := g.Ref()
	if g.Ray.Cluster.UID != "" {
		owner = g.Ray.Cluster
	}
	if owner.Kind != "RayCluster" && owner.Kind != "RayJob" {
		return nil
	}
	add := func(name message.Text, verb []string, setting string, change func(metav1.Object), needs ...overview.Permission) {
		args := slices.Concat([]string{"kubectl", "-n", owner.Namespace}, verb, []string{strings.ToLower(owner.Kind), owner.Name, setting})
		all = append(all, candidate{
			name:     name,
			commands: []string{overview.Command(args...)},
			needs:    append(needs, overview.WorkloadPermission("patch", owner)),
			edits:    []edit{{owner.UID, change}},
		})
	}
	relabel := func(name message.Text, key, value string, needs overview.Permission) {
		add(name, []string{"label", "--overwrite"}, key+"="+value, label(key, value), needs)
	}
	for _, group := range g.Groups {
		// The annotation cannot name a group whose name contains one of its separators.
		if group.Workers == nil || group.Min < 2 || group.Request.MilliGPU == 0 || strings.ContainsAny(group.Name, ",=") {
			continue
		}
		for _, workers := range slices.Compact([]int{group.Min / 2, 1}) {
			key, value := v1alpha1.MinReplicasAnnotation, fmt.Sprintf("%s=%d", group.Name, workers)
			add(message.Format("Begin with %s, and grow to %d", plan.Count(workers, "worker"), group.Desired),
				[]string{"annotate"}, key+"="+value, annotate(key, value))
		}
	}
	if class := v1alpha1.PriorityClassBuildPreemptible; g.Priority < v1alpha1.PriorityBuildPreemptible {
		relabel(message.Plain("Give it the priority class "+class), v1alpha1.RayPriorityClassLabel, class, overview.UsePriorityClass(class))
	}
	for _, queue := range overview.OtherQueues(in, g) {
		relabel(message.Format("Move it to %s", message.Queue(queue)), v1alpha1.QueueLabel, queue,
			overview.QueuePermission(overview.UseVerb, queue))
	}
	return all
}

func annotate(key, value string) func(metav1.Object) {
	return func(o metav1.Object) { o.SetAnnotations(labels.Merge(o.GetAnnotations(), labels.Set{key: value})) }
}

func label(key, value string) func(metav1.Object) {
	return func(o metav1.Object) { o.SetLabels(labels.Merge(o.GetLabels(), labels.Set{key: value})) }
}
