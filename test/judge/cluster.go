// Package judge checks the guarantees of docs/reference/guarantees.md by watching a cluster as its administrator could.
//
// It reads the objects, the instances, the configuration and what `capmgr status` says. It never reads a snapshot, a plan or the saved
// state, so a mistake in them cannot excuse itself. Limits works in any cluster. Guarantees checks the other five over a long history.
package judge

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Cluster is what can be seen at one moment. The judge keeps the objects, so they must not be modified later.
type Cluster struct {
	Now      time.Time
	Config   *v1alpha1.Config
	Pods     []Pod // Pods leaves out those that have ended, and those that are part of their node.
	Queues   []*queuev2.Queue
	Requests []*v1alpha1.CapacityRequest
	Groups   []Group
	Nodes    []*corev1.Node // Nodes includes those outside the groups. Limits needs it only for GPU models.
	// Object returns an object of any kind, or nil.
	Object func(types.UID) metav1.Object
}

// Pod is a pod with its requests, which include shared and claimed GPUs.
type Pod struct {
	*corev1.Pod
	MilliGPU, MilliCPU, Memory int64
}

// Group is a node group of the cloud.
type Group struct {
	Name     string
	GPUs     int64
	GPUModel string
	Price    float64 // Price is in dollars per hour.
	Min, Max int
	IsSpot   bool
	// HasReservations is true if a launch may get an instance that is already paid for.
	HasReservations bool
	Instances       []Instance // The oldest comes first.
}

// Instance is a machine that is billed.
type Instance struct {
	ID string
	// Request is the namespace and name of the CapacityRequest in its tags.
	Request                string
	Launched               time.Time
	IsReserved, IsOutdated bool
	// Node is nil until the instance has joined the cluster.
	Node *corev1.Node
}

// Guarantee names one of the six guarantees.
type Guarantee string

// These are the guarantees, in the order of the manual.
const (
	KeepsPlace   Guarantee = "a workload keeps its place"
	JobSurvives  Guarantee = "a RayJob does not fail because of capmgr"
	LimitsHold   Guarantee = "limits hold"
	DoesNoHarm   Guarantee = "saving money does no harm, and failing costs little"
	HonestHealth Guarantee = "Healthy means that nothing needs you"
	OwnQuota     Guarantee = "a team's quota is its own"
)

// Violation is evidence that a guarantee was broken.
type Violation struct {
	Guarantee Guarantee
	// Rule is the same for all violations of one kind.
	Rule     string
	At       time.Time
	Evidence string
}

func (v Violation) Error() string { return v.Evidence }
