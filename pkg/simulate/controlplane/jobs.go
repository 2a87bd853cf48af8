package controlplane

import (
	"cmp"
	"maps"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// These are the constants of kube-controller-manager's Job controller.
const (
	defaultBackoffLimit = 6
	firstJobBackoff     = 10 * time.Second
	maxJobBackoff       = 10 * time.Minute
)

// jobController creates the pods of a Job. It counts the pods that fail or are lost, and pauses before it replaces them.
type jobController struct {
	passive

	api      *APIServer
	operator *genericOperator // The operator creates the pods of its own child Jobs.
	isHasty  *bool

	backoffs map[types.UID]*jobBackoff
	counted  map[types.UID]bool // These pods have ended, and still exist.
}

// jobBackoff follows backoffRecord in the Job controller.
type jobBackoff struct {
	failures int // These are the failures since the last success, including those that a podFailurePolicy ignores.
	owed     int
	until    time.Time
}

func (c *jobController) written(o store.Object) {
	j, is := o.(*batchv1.Job)
	if !is || c.operator.createsPodsOf(j) || hasFailed(j) {
		return
	}
	wanted := int(min(ptr.Deref(j.Spec.Parallelism, 1), ray.MaxPods))
	if b := c.backoffs[j.UID]; b != nil {
		wanted -= b.owed
	}
	for range wanted - store.CountOwned[*corev1.Pod](c.api.Objects, j.UID) - c.api.pacer.waiting(j) {
		if !c.createPod(j) {
			return
		}
	}
}

// podLost counts a deleted pod at once, unless its Job replaces only pods that have stopped. A podFailurePolicy implies that.
func (c *jobController) podLost(p *corev1.Pod) {
	j := controllerOf[*batchv1.Job](c.api, p)
	if j == nil {
		return
	}
	awaitsEnd := j.Spec.PodFailurePolicy != nil || ptr.Deref(j.Spec.PodReplacementPolicy, "") == batchv1.Failed
	if !awaitsEnd || p.DeletionTimestamp == nil || *c.isHasty {
		c.countFailure(j, p)
	}
}

func (c *jobController) deleted(o store.Object) {
	if p, is := o.(*corev1.Pod); is && p.DeletionTimestamp != nil && !hasSucceeded(p) {
		c.countFailure(controllerOf[*batchv1.Job](c.api, p), p)
	}
	delete(c.backoffs, o.GetUID())
	delete(c.counted, o.GetUID())
}

func (c *jobController) podWritten(p *corev1.Pod) {
	if !Terminated(p) {
		return
	}
	switch j := controllerOf[*batchv1.Job](c.api, p); {
	case j == nil:
	case !hasSucceeded(p):
		c.countFailure(j, p)
	case c.backoffs[j.UID] != nil:
		c.backoffs[j.UID].failures = 0
	}
}

// countFailure fails the Job, or schedules the replacement of its pod. The Job may be nil.
func (c *jobController) countFailure(j *batchv1.Job, p *corev1.Pod) {
	if j == nil || c.counted[p.UID] || c.operator.createsPodsOf(j) || hasFailed(j) {
		return
	}
	if store.ByUID[*corev1.Pod](c.api.Objects, p.UID) != nil {
		c.counted[p.UID] = true
	}
	cause := c.api.causes[p.UID]
	if cause == untracked || *c.isHasty {
		c.createPod(j)
		return
	}
	b := cmp.Or(c.backoffs[j.UID], &jobBackoff{})
	c.backoffs[j.UID], b.failures, b.owed = b, b.failures+1, b.owed+1
	b.until = c.api.Now.Add(min(maxJobBackoff, firstJobBackoff<<min(b.failures-1, 10)))
	action := actionFor(j, cause)
	if action == batchv1.PodFailurePolicyActionIgnore {
		return
	}
	j = j.DeepCopy()
	j.Status.Failed++
	limit := ptr.Deref(j.Spec.BackoffLimit, defaultBackoffLimit)
	isLimited := j.Spec.BackoffLimit != nil || j.Spec.BackoffLimitPerIndex == nil
	if action == batchv1.PodFailurePolicyActionFailJob || (isLimited && j.Status.Failed > limit) {
		j.Status.Conditions = append(j.Status.Conditions,
			batchv1.JobCondition{Type: batchv1.JobFailed, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(c.api.Now)})
		b.until = c.api.Now // The other pods are deleted later, because the same step of a plan may be about to evict them.
	}
	c.api.Put(j)
}

// actionFor returns what the podFailurePolicy of a Job says about a pod. Simulated pods have no exit codes.
func actionFor(j *batchv1.Job, cause deletionCause) batchv1.PodFailurePolicyAction {
	matches := func(c batchv1.PodFailurePolicyOnPodConditionsPattern) bool {
		return cause == disrupted && c.Type == corev1.DisruptionTarget && c.Status != corev1.ConditionFalse
	}
	for _, rule := range ptr.Deref(j.Spec.PodFailurePolicy, batchv1.PodFailurePolicy{}).Rules {
		if slices.ContainsFunc(rule.OnPodConditions, matches) {
			return rule.Action
		}
	}
	return batchv1.PodFailurePolicyActionCount
}

func hasFailed(j *batchv1.Job) bool {
	return slices.ContainsFunc(j.Status.Conditions, func(c batchv1.JobCondition) bool {
		return c.Type == batchv1.JobFailed && c.Status == corev1.ConditionTrue
	})
}

func (c *jobController) nextDue() (next time.Time) {
	for _, b := range c.backoffs {
		if b.owed > 0 {
			next = timeline.Earliest(next, b.until)
		}
	}
	return next
}

func (c *jobController) runDue() {
	for _, uid := range slices.Sorted(maps.Keys(c.backoffs)) {
		b, j := c.backoffs[uid], store.ByUID[*batchv1.Job](c.api.Objects, uid)
		if b.owed == 0 || c.api.Now.Before(b.until) {
			continue
		}
		if hasFailed(j) {
			b.owed = 0
			for _, p := range slices.DeleteFunc(c.api.ownedPods(j), Terminated) {
				c.api.deletePod(p, c.api.Now)
			}
		}
		for ; b.owed > 0; b.owed-- {
			c.createPod(j)
		}
	}
}

func (c *jobController) createPod(j *batchv1.Job) bool {
	return c.api.createPod(newPod(c.api.generateName(j.Name), &j.Spec.Template, j, batchv1.SchemeGroupVersion))
}

// CompleteJob lets all pods of a Job succeed, and deletes the Job at once, as if its ttlSecondsAfterFinished were 0.
func (c *Cluster) CompleteJob(namespace, name string) error {
	j, err := Lookup[*batchv1.Job](c.APIServer, namespace, name)
	if err != nil {
		return err
	}
	for _, p := range c.ownedPods(j) {
		c.Delete(c.CompletePod(p))
	}
	c.Delete(j)
	return nil
}

// CompletePod lets a pod succeed, and returns its new version.
func (a *APIServer) CompletePod(p *corev1.Pod) *corev1.Pod {
	p = p.DeepCopy()
	p.Status.Phase = corev1.PodSucceeded
	a.Put(p)
	return p
}
