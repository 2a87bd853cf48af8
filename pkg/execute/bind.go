package execute

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/guard"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// bindTimeout limits the time to write all bindings of a gang. It begins when the gang has its volumes and shared GPUs.
const bindTimeout = 30 * time.Second

// binder binds the pods of gangs to nodes. Before it binds any pod of a gang, it gets the volumes and shared GPUs for
// all of them, so that the gang starts as a whole or not at all.
type binder struct {
	*environment
	kube    kubernetes.Interface
	volumes *volumeBinder
	holders *gpuHolders
	claims  *claimAllocator
	history *bindHistory

	// slots limits how many pods are bound concurrently, across all gangs.
	slots chan struct{}
}

func newBinder(env *environment, kube kubernetes.Interface, volumes *fit.VolumeBinder, holders *gpuHolders) *binder {
	return &binder{
		environment: env,
		kube:        kube,
		volumes:     &volumeBinder{environment: env, kube: kube, plugin: volumes},
		holders:     holders,
		claims:      &claimAllocator{kube: kube},
		history:     &bindHistory{cache: env.cache, gangs: map[snapshot.GangID]*failedBinds{}, refusedAt: map[string]time.Time{}},
		slots:       make(chan struct{}, maxParallelWrites),
	}
}

// gangBind is a Bind step in progress.
type gangBind struct {
	plan.Bind

	// before is the gang as it was when the bind was planned, or nil if the gang no longer exists.
	before *snapshot.Gang
	// evicts is true if the plan evicts other pods for the gang.
	evicts bool
	// minimum is the value that the pods get for MinimumWhenBoundAnnotation.
	minimum string
	// protected has the UIDs of the pods that other autoscalers must not evict.
	protected map[string]bool
	// rehearses is true if all bindings are tried in a dry run first.
	rehearses bool

	// volumes is nil if no claim needs a volume, or if none could be chosen. In that case, volumeError says why.
	volumes     *fit.PodVolumes
	volumeError error
	// gpus maps each GPU group to the shared GPU that it was given.
	gpus map[string]string
	// missing describes the volume or shared GPU that the gang waited for and did not get. It is zero if nothing was missing.
	missing snapshot.StartFailure

	// untried has the pods for which no real binding was sent, and whose dry run has not failed.
	untried []plan.Assignment
	bound   []plan.Assignment
	failed  []plan.Assignment
	// errs has one error for each element of failed, or a single error if no pod was tried.
	errs []error
}

// start binds gangs in the background, so that the next cycle does not wait for the API server. From now on, the cache assumes
// that their pods are bound. A gang is skipped if one of its assignments is stale, or if an earlier bind for it is still
// running.
//
// The result has the UIDs of the gangs that must first wait for volumes. The plan describes these gangs as running, so their
// statuses must not be written yet.
func (b *binder) start(ctx context.Context, binds []plan.Bind, p *plan.Plan) (waiting map[string]bool) {
	waiting = map[string]bool{}
	for _, step := range binds {
		if b.isBinding(step.Gang.UID) || !b.assumeBound(step) {
			continue
		}
		g := b.newGangBind(step)
		g.evicts = p.EvictsFor(step.Gang)
		g.volumes, g.volumeError = guard.Get("reserve volumes for "+step.Gang.String(), func() (*fit.PodVolumes, error) {
			return b.volumes.reserve(ctx, step)
		})
		waiting[step.Gang.UID] = g.volumes != nil || g.volumeError != nil
		b.tasks.start(bindKey(step.Gang.UID), func() { b.bindGang(ctx, g) })
	}
	return waiting
}

func bindKey(gangUID string) string { return "bind " + gangUID }

// isBinding reports whether a gang is being bound, or whether its bind is backing off after a panic.
func (b *binder) isBinding(gangUID string) bool {
	return b.tasks.isBusy(bindKey(gangUID))
}

// bindGang binds the pods of a gang, and reports the result.
func (b *binder) bindGang(ctx context.Context, g *gangBind) {
	step := "bind " + g.Gang.String()
	if err := guard.Run(step, func() error { return b.prepareBind(ctx, g) }); err != nil {
		g.errs = []error{err}
	}
	if g.rehearses && len(g.errs) == 0 {
		g.untried = b.forEachPod(ctx, g, func(ctx context.Context, a plan.Assignment, g *gangBind) error {
			return b.createBinding(ctx, a, g, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		})
	}
	if len(g.errs) == 0 {
		g.untried, g.bound = nil, b.forEachPod(ctx, g, b.bindPod)
	}
	if len(g.errs) > 0 {
		b.handleFailure(ctx, g)
		return
	}
	id := g.Gang.GangID()
	b.history.forget(id)
	if !g.evicts {
		b.cache.ForgetPreemption(id)
	}
	if g.before != nil && !hasMinimum(g.before) {
		metrics.RecordScheduledGang(g.Queue, b.now().Sub(g.before.WaitingSince()))
	}
	b.reportBound(g.Bind)
}

// forEachPod makes a call for all pods of a gang in parallel. It records the failures, and returns the pods whose calls have succeeded.
func (b *binder) forEachPod(
	ctx context.Context, g *gangBind, call func(context.Context, plan.Assignment, *gangBind) error,
) (succeeded []plan.Assignment) {
	ctx, cancel := context.WithTimeout(ctx, bindTimeout)
	defer cancel()
	errs, step := make([]error, len(g.Assignments)), "bind "+g.Gang.String()
	var group errgroup.Group
	group.SetLimit(maxParallelWrites)
	for k, a := range g.Assignments {
		group.Go(func() error {
			b.slots <- struct{}{}
			defer func() { <-b.slots }()
			errs[k] = guard.Run(step, func() error { return call(ctx, a, g) })
			return nil
		})
	}
	_ = group.Wait() // The errors are in errs.
	for k, a := range g.Assignments {
		if errs[k] == nil {
			succeeded = append(succeeded, a)
		} else {
			g.failed, g.errs = append(g.failed, a), append(g.errs, errs[k])
		}
	}
	return succeeded
}

// prepareBind gives a gang the volumes and shared GPUs that it needs.
func (b *binder) prepareBind(ctx context.Context, g *gangBind) error {
	if err := b.volumes.bind(ctx, g, b.history.failures(g.Gang.GangID())); err != nil {
		return err
	}
	holderCtx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()
	var err error
	if g.gpus, err = b.holders.hold(holderCtx, g.Assignments); err != nil {
		g.missing = snapshot.StartFailure{Action: snapshot.ShareGPU, Message: err.Error()}
		return err
	}
	if len(g.gpus) == 0 && g.volumes == nil {
		return nil
	}
	// The pods and the nodes may have changed during the wait.
	return cmp.Or(b.checkPods(g.Assignments), b.checkNodes(g.Assignments))
}

// assumeBound tells the cache that all pods of a gang are bound. If any assignment is stale, it changes nothing and returns false.
func (b *binder) assumeBound(step plan.Bind) bool {
	for _, a := range step.Assignments {
		obstacle := b.cache.BindObstacle(types.UID(a.UID), a.Node)
		if obstacle == "" && b.cache.ExpectsUnusedGPUHolder(a.Node) {
			obstacle = "the holder of a shared GPU is still on its way to the node"
		}
		if obstacle != "" {
			b.log.V(1).Info("Skipped stale bind", "gang", step.Gang.String(), "pod", a.Pod, "reason", obstacle)
			return false
		}
	}
	for _, a := range step.Assignments {
		b.cache.AssumeAllocated(types.UID(a.UID), a.Claims)
		b.cache.AssumeBound(types.UID(a.UID), a.Node, a.GPUGroups...)
	}
	return true
}

func (b *binder) newGangBind(step plan.Bind) *gangBind {
	id := step.Gang.GangID()
	before := b.cache.Gang(id)
	g := &gangBind{Bind: step, before: before, minimum: ray.FormatMinimum(before), protected: b.protectedPods(step, before)}
	g.untried = step.Assignments
	// A binding cannot be taken back, but a dry run doubles the requests. It is therefore made only where a policy is known to refuse pods.
	g.rehearses = len(step.Assignments) > 1 && b.history.expectsRefusal(step.Gang, b.now())
	return g
}

// bindPod gives a pod its devices and binds it. The API server rejects the binding if the pod was replaced or is
// already bound.
func (b *binder) bindPod(ctx context.Context, a plan.Assignment, g *gangBind) error {
	if err := b.claims.allocate(ctx, a); err != nil {
		return err
	}
	return b.createBinding(ctx, a, g, metav1.CreateOptions{})
}

// createBinding sends the binding of a pod.
//
// The binding carries annotations, so that they are written atomically with it. A new leader that finds the gang partly
// bound needs its minimum, and the kubelet copies the shared GPUs into the environment of the container.
func (b *binder) createBinding(ctx context.Context, a plan.Assignment, g *gangBind, options metav1.CreateOptions) error {
	annotations, labels := map[string]string{}, map[string]string{}
	if rights := state.RightsOf(g.before); rights != "" {
		annotations[v1alpha1.RightsWhenBoundAnnotation] = rights
	}
	if g.minimum != "" {
		annotations[v1alpha1.MinimumWhenBoundAnnotation] = g.minimum
	}
	if g.protected[a.UID] {
		addProtection(annotations)
	}
	if len(a.GPUGroups) > 0 {
		annotations[v1alpha1.GPUGroupsAnnotation] = strings.Join(a.GPUGroups, ",")
		annotations[v1alpha1.VisibleGPUsAnnotation] = visibleGPUs(a.GPUGroups, g.gpus)
		annotations[v1alpha1.GPUPortionAnnotation] = b.cache.GPUPortion(types.UID(a.UID), a.Node)
		labels[v1alpha1.GPUGroupLabel] = a.GPUGroups[0]
	}
	err := b.kube.CoreV1().Pods(a.Namespace).Bind(ctx, &corev1.Binding{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:   a.Namespace,
			Name:        a.Pod,
			UID:         types.UID(a.UID),
			Annotations: annotations,
			Labels:      labels,
		},
		Target: corev1.ObjectReference{Kind: "Node", Name: a.Node},
	}, options)
	if err != nil {
		return fmt.Errorf("bind %s/%s to %s: %w", a.Namespace, a.Pod, a.Node, err)
	}
	return nil
}

func (b *binder) reportBound(step plan.Bind) {
	const maxPods = 8 // This keeps the event short.
	var pods []string
	for k, a := range step.Assignments {
		if k == maxPods {
			pods = append(pods, fmt.Sprintf("and %d more", len(step.Assignments)-maxPods))
			break
		}
		pods = append(pods, a.Pod+" to "+a.Node)
	}
	b.log.Info("Bound pods", "gang", step.Gang.String(), "queue", step.Queue, "pods", len(step.Assignments))
	text := fmt.Sprintf("Bound %s: %s", countPods(len(step.Assignments)), strings.Join(pods, ", "))
	if step.Gang.Kind == "Pod" { // This message matches the one that kube-scheduler records.
		text = fmt.Sprintf("Successfully assigned %s/%s", step.Gang.Namespace, strings.Join(pods, ", "))
	}
	b.event(step.Gang, "Normal", "Scheduled", message.Plain(text))
}

// hasMinimum reports whether every group of a gang has its minimum number of bound pods. Pods that cannot be created yet are
// counted as if they were bound.
func hasMinimum(g *snapshot.Gang) bool {
	bound := map[string]int{}
	for _, p := range g.Members {
		if p.Node != "" && !p.Terminating {
			bound[p.Group]++
		}
	}
	return !slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		return bound[grp.Name]+len(grp.Expected) < grp.Min
	})
}

// checkPods checks that none of the pods was deleted or preempted. Without it, the others might be less than the minimum of their gang.
func (b *binder) checkPods(pods []plan.Assignment) error {
	for _, a := range pods {
		if departure := b.cache.Departure(types.UID(a.UID)); departure != "" {
			return fmt.Errorf("bind %s/%s: %s", a.Namespace, a.Pod, departure)
		}
	}
	return nil
}

// checkNodes checks that the nodes still accept pods and have enough capacity for them. Other schedulers may have used
// that capacity while the gang waited for shared GPUs or volumes.
func (b *binder) checkNodes(pods []plan.Assignment) error {
	checked := map[string]bool{}
	for _, a := range pods {
		if checked[a.Node] {
			continue
		}
		checked[a.Node] = true
		if obstacle := b.cache.NodeObstacle(a.Node); obstacle != "" {
			return fmt.Errorf("bind to node %s: %s", a.Node, obstacle)
		}
		if b.cache.IsOvercommitted(a.Node) {
			return fmt.Errorf("other pods use the capacity of node %s since the decision", a.Node)
		}
	}
	return nil
}
