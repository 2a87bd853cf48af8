package controlplane

import (
	"reflect"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// ContainerScript sets the status that a bound pod has at some time, and returns when it changes next, or zero if it never does.
type ContainerScript func(p *corev1.Pod, now time.Time) (next time.Time)

// containerRunner keeps the statuses of pods in line with APIServer.Containers.
type containerRunner struct {
	passive

	api  *APIServer
	next time.Time
}

func (r *containerRunner) podWritten(p *corev1.Pod) {
	if r.api.Containers == nil || p.Spec.NodeName == "" || p.DeletionTimestamp != nil || Terminated(p) {
		return
	}
	changed := new(*p) // Only the status changes, and most of the time not even that.
	changed.Status = *p.Status.DeepCopy()
	r.next = timeline.Earliest(r.next, r.api.Containers(changed, r.api.Now))
	if !reflect.DeepEqual(&p.Status, &changed.Status) {
		r.api.Put(changed.DeepCopy())
	}
}

func (r *containerRunner) nextDue() time.Time { return r.next }

func (r *containerRunner) runDue() {
	if r.next = (time.Time{}); r.api.Containers != nil {
		for _, p := range store.List[*corev1.Pod](r.api.Objects) {
			r.podWritten(p)
		}
	}
}
