package controlplane

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// controller is one control loop of the cluster. Every controller is told about every object, and picks its own.
//
// The calls are synchronous, so whatever a controller does in them takes no simulated time. A controller that needs
// time for its work remembers what is left, reports the time in nextDue, and continues in runDue.
type controller interface {
	// written is called after an object other than a pod was created or updated.
	written(o store.Object)
	// podWritten is called after a pod was created or updated.
	podWritten(p *corev1.Pod)
	// deleted is called after an object has left the API server.
	deleted(o store.Object)
	// podLost is called once for a pod that is deleted before it has finished, when the deletion begins.
	podLost(p *corev1.Pod)
	// resync compares the desired with the actual state of all the controller's objects.
	resync()

	// nextDue returns when the controller acts next by itself, or zero if it only waits for changes.
	nextDue() time.Time
	// runDue is called after the clock has moved.
	runDue()
}

// passive ignores everything. A controller embeds it, and overrides the methods that it needs.
type passive struct{}

func (passive) written(store.Object)   {}
func (passive) podWritten(*corev1.Pod) {}
func (passive) deleted(store.Object)   {}
func (passive) podLost(*corev1.Pod)    {}
func (passive) resync()                {}
func (passive) nextDue() time.Time     { return time.Time{} }
func (passive) runDue()                {}
