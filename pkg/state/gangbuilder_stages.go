package state

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/owners"
)

// Some operators create a part of a gang only when another part runs. If the first pods were scheduled alone, the first
// pods of several gangs could take all capacity, and none would ever be complete. So the later pods are planned from
// their templates, and belong to the minimum from the start.

const (
	// readinessTimeout is how long capacity is held for later pods after the last pod of the gang was bound. The pods
	// that they wait for may have to pull a large image and load a model.
	readinessTimeout = time.Hour

	// laterPodsTimeout is how long capacity is held once all bound pods are ready.
	laterPodsTimeout = 10 * time.Minute
)

// dueParts returns the parts that have to run now, or as soon as other parts are ready. A part is not due while it waits, directly or
// indirectly, for another part to finish.
func (b *gangBuilder) dueParts(l *kinds.Layout, states map[string]*partState) map[string]bool {
	due, allDue := make(map[string]bool, len(l.Parts)), true
	for k := range l.Parts {
		part, s := &l.Parts[k], states[l.Parts[k].Name]
		switch {
		case !l.StartsLater(part) || len(s.pods) > 0 || s.min == 0:
			due[part.Name] = true
		case part.Stage == kinds.AfterFinished || !b.willSchedule(l, part) || b.anyGroupNeedsExistingPods():
		case len(part.DependsOn) == 0:
			due[part.Name] = allDue
		default:
			due[part.Name] = !slices.ContainsFunc(part.DependsOn, func(name string) bool { return !due[name] })
		}
		allDue = allDue && due[part.Name]
	}
	return due
}

// isToCome reports whether the operator has yet to create a part. left has the parts whose pods have finished or run elsewhere.
func isToCome(g *snapshot.Gang, part *kinds.Part, left map[string]int) bool {
	_, hasRun := left[part.Name]
	return !hasRun && !slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Group == part.Name && !p.Terminating })
}

// willSchedule reports whether the pods of a part will name capmgr as their scheduler. If their template does not, a
// webhook may set the name, as it must have done for the first part.
func (b *gangBuilder) willSchedule(l *kinds.Layout, part *kinds.Part) bool {
	own, first := part.Template, l.Parts[0].Template
	return own == nil || b.schedulerNames[own.Spec.SchedulerName] ||
		b.config.Webhook.SchedulesByQueueLabel() && owners.LeavesSchedulerOpen(&own.Spec) ||
		first != nil && first.Spec.SchedulerName == own.Spec.SchedulerName
}

// anyGroupNeedsExistingPods reports whether some node group gets nodes only for pods that exist. A gang that needs such nodes
// for its later pods would never start if it had to have them first.
func (b *gangBuilder) anyGroupNeedsExistingPods() bool {
	return slices.ContainsFunc(b.config.NodeGroups, func(g v1alpha1.NodeGroup) bool {
		return providerTraits[g.Provider].NeedsPods
	})
}

// expectLaterPods plans the pods of the minimum that are created only after other pods of their gang run. It stops doing so when the wait
// has lasted too long. From then on, they count as missing like any other pods, or are no longer required if their part is elastic.
func (b *gangBuilder) expectLaterPods(g *snapshot.Gang, l *kinds.Layout, states map[string]*partState) {
	first := slices.IndexFunc(g.Members, func(p *snapshot.Pod) bool { return !p.Terminating })
	if first < 0 || g.Deleted {
		return
	}
	for k := range l.Parts {
		part := &l.Parts[k]
		if part.Stage != kinds.AfterReady && !part.IsExclusive() {
			continue
		}
		grp, s := g.Group(part.Name), states[part.Name]
		if len(s.pods) >= grp.Min {
			continue
		}
		if until := laterPodsDeadline(g); until.IsZero() || b.snapshot.Now.Before(until) {
			g.ExpectedUntil = until
			b.expectPart(g, l, part, s.pods, g.Members[first])
		} else if part.Elastic {
			grp.Min, grp.Desired = len(s.pods), len(s.pods)
		}
	}
}

// laterPodsDeadline returns when a gang stops waiting for its later pods. It returns zero while the delay is capmgr's own, because capmgr has yet
// to bind a pod of the minimum.
func laterPodsDeadline(g *snapshot.Gang) time.Time {
	var lastBound, lastReady time.Time
	bound, pending, allReady := map[string]int{}, map[string]bool{}, true
	for _, p := range g.Members {
		switch {
		case p.Terminating:
		case p.Started.IsZero():
			pending[p.Group] = true
		default:
			bound[p.Group]++
			lastBound, allReady = latest(lastBound, p.Started), allReady && p.Ready
			if p.Ready {
				lastReady = latest(lastReady, podCondition(p.Object, corev1.PodReady).LastTransitionTime.Time)
			}
		}
	}
	if lastBound.IsZero() ||
		slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool { return pending[grp.Name] && bound[grp.Name] < grp.Min }) {
		return time.Time{}
	}
	end := lastBound.Add(readinessTimeout)
	if sooner := latest(lastBound, lastReady).Add(laterPodsTimeout); allReady && sooner.Before(end) {
		return sooner
	}
	return end
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// expectPart plans the pods that a part lacks for its minimum. other is a pod of the gang that exists.
func (b *gangBuilder) expectPart(
	g *snapshot.Gang, l *kinds.Layout, part *kinds.Part, existing []*snapshot.Pod, other *snapshot.Pod,
) {
	grp, blueprint := g.Group(part.Name), b.blueprintOfPart(part, existing, other)
	surplus := map[int]int{}
	peerLabels := map[int]map[string]string{} // This holds the labels of one existing pod for each replica that has any.
	for _, p := range existing {
		index := part.Index(p.Object.Labels)
		surplus[index], peerLabels[index] = surplus[index]+1, p.Object.Labels
	}
	for _, index := range l.MinimumIndexes(part) {
		if surplus[index]--; surplus[index] >= 0 || len(existing)+len(grp.Expected) >= grp.Min {
			continue
		}
		peer, begun := peerLabels[index]
		if !begun {
			peer = other.Object.Labels
		}
		object := new(*blueprint)
		object.Labels = l.PlannedLabels(part, index, blueprint.Labels, peer)
		if part.IsExclusive() && !l.HasLeaders && !begun {
			if part.Stage != kinds.AfterReady {
				continue // The first pod of this replica waits for nothing, so it is about to be created.
			}
			id := sha256.Sum256(fmt.Append(nil, g.UID, part.Name, index))
			part.ClaimDomain(object, hex.EncodeToString(id[:8]))
			peerLabels[index] = object.Labels
		}
		p := b.expectedPod(g, part.Name, object)
		p.Topology, p.Follows = l.Topology(part, object.Labels), l.FollowedLabel(part, begun)
		if len(existing)+len(grp.Expected) == 0 {
			grp.Request = p.Request
		}
		grp.Request, grp.Expected = grp.Request.Min(p.Request), append(grp.Expected, p)
	}
}

// blueprintOfPart returns what the next pod of a part will look like. An existing pod of the part is the best guide,
// because admission webhooks have already changed it. That does not apply to an exclusive replica, whose pods differ
// from each other.
func (b *gangBuilder) blueprintOfPart(part *kinds.Part, existing []*snapshot.Pod, other *snapshot.Pod) *corev1.Pod {
	switch {
	case len(existing) > 0 && (!part.IsExclusive() || part.Template == nil):
		return b.blueprintOf(existing[0])
	case part.Template == nil:
		return b.blueprintOf(other)
	}
	return blueprintOfTemplate(part.Template, other.Namespace)
}

// blueprintOfTemplate returns the pod that a template is expected to become.
func blueprintOfTemplate(template *corev1.PodTemplateSpec, namespace string) *corev1.Pod {
	template = template.DeepCopy()
	p := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	p.Namespace = namespace
	p.Spec.Volumes = slices.DeleteFunc(p.Spec.Volumes, func(v corev1.Volume) bool { return v.PersistentVolumeClaim == nil })
	snapshot.SetDefaultRequests(&p.Spec)
	return withGPUToleration(p)
}

// blueprintOf returns a pod like an existing one, as it would be before its creation and any resize. It has no ephemeral volumes,
// because their claims would not exist yet.
func (b *gangBuilder) blueprintOf(p *snapshot.Pod) *corev1.Pod {
	object := withoutNode(b.pods.byUID[types.UID(p.UID)].object)
	object.DeletionTimestamp, object.Spec.SchedulingGates = nil, nil
	object.Spec.Volumes = slices.DeleteFunc(slices.Clone(object.Spec.Volumes), func(v corev1.Volume) bool {
		return v.Ephemeral != nil
	})
	if !p.Growth.IsZero() && p.Growth.MilliCPU < p.Request.MilliCPU { // If everything counts as growth, the original size is unknown.
		object.Spec.Containers = withoutGrowth(object.Spec.Containers, p.Growth)
	}
	return object
}

// withoutGrowth takes back an in-place resize, which new pods do not inherit. Only the sum of the requests matters for scheduling, so it
// does not have to know which container has grown.
func withoutGrowth(containers []corev1.Container, growth snapshot.Resources) []corev1.Container {
	containers = slices.Clone(containers)
	for k := range containers {
		requests := containers[k].Resources.Requests.DeepCopy()
		if cpu := min(growth.MilliCPU, requests.Cpu().MilliValue()); cpu > 0 {
			requests[corev1.ResourceCPU] = *resource.NewMilliQuantity(requests.Cpu().MilliValue()-cpu, resource.DecimalSI)
			growth.MilliCPU -= cpu
		}
		if memory := min(growth.Memory, requests.Memory().Value()); memory > 0 {
			requests[corev1.ResourceMemory] = *resource.NewQuantity(requests.Memory().Value()-memory, resource.BinarySI)
			growth.Memory -= memory
		}
		containers[k].Resources.Requests = requests
	}
	return containers
}

func (b *gangBuilder) expectedPod(g *snapshot.Gang, group string, object *corev1.Pod) *snapshot.Pod {
	p := b.convert.plannedPod(object, group)
	p.Gang, p.Expected = g.ID, true
	return p
}

// markFollowers sets Follows for the existing pods that their operator has tied to the domain of the first pod of their replica.
func markFollowers(g *snapshot.Gang, l *kinds.Layout) {
	for k := range l.Parts {
		part := &l.Parts[k]
		for _, p := range g.Members {
			if p.Group == part.Name && part.FollowsFirstPod(p.Object) {
				p.Follows = l.FollowedLabel(part, true)
			}
		}
	}
}

// dropStrayFollowers leaves out the pending pods of an exclusive replica whose first pod has no node. These followers still select the
// domain in which the replica ran before. Their operator replaces them if the first pod goes elsewhere, so they must not tie the first pod
// to the old domain.
func dropStrayFollowers(g *snapshot.Gang, l *kinds.Layout) {
	for k := range l.Parts {
		part := &l.Parts[k]
		if !part.IsExclusive() || l.HasLeaders {
			continue
		}
		moves := map[int]bool{}
		for _, p := range g.Members {
			if p.Group == part.Name && p.Node == "" && !p.Terminating && !part.FollowsFirstPod(p.Object) {
				moves[part.Index(p.Object.Labels)] = true
			}
		}
		g.Members = slices.DeleteFunc(g.Members, func(p *snapshot.Pod) bool {
			return p.Group == part.Name && p.Node == "" && part.FollowsFirstPod(p.Object) && moves[part.Index(p.Object.Labels)]
		})
	}
}
