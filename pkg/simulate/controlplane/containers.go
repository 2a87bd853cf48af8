package controlplane

import (
	"reflect"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// ContainerScript sets the status that a bound pod has at some time, and returns when it changes next, or zero if it never does.
type ContainerScript func(p *corev1.Pod, now time.Time) (next time.Time)

// RunContainers lets containers start slowly or fail. The script applies to existing pods too, from the next call of Advance. Without
// one, a pod is ready as soon as it has a node.
func (a *APIServer) RunContainers(script ContainerScript) {
	a.containers.script = script
	clear(a.containers.settled)
}

// Containers returns the script of RunContainers, or nil.
func (a *APIServer) Containers() ContainerScript { return a.containers.script }

// containerRunner keeps the statuses of pods in line with a script.
type containerRunner struct {
	passive

	api    *APIServer
	script ContainerScript
	next   time.Time
	// settled has the pods whose status the script will not change again.
	settled map[types.UID]bool
}

func (r *containerRunner) podWritten(p *corev1.Pod) {
	if r.script == nil || p.Spec.NodeName == "" || p.DeletionTimestamp != nil || Terminated(p) {
		return
	}
	changed := new(*p) // Only the status changes, and most of the time not even that.
	changed.Status = *p.Status.DeepCopy()
	next := r.script(changed, r.api.Now)
	r.next, r.settled[p.UID] = timeline.Earliest(r.next, next), next.IsZero()
	if !reflect.DeepEqual(&p.Status, &changed.Status) {
		r.api.Put(changed.DeepCopy())
	}
}

func (r *containerRunner) deleted(o store.Object) { delete(r.settled, o.GetUID()) }

func (r *containerRunner) nextDue() time.Time { return r.next }

func (r *containerRunner) runDue() {
	if r.next = (time.Time{}); r.script != nil {
		for _, p := range store.List[*corev1.Pod](r.api.Objects) {
			if !r.settled[p.UID] {
				r.podWritten(p)
			}
		}
	}
}
