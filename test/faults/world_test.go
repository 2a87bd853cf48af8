package faults

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/fakes/fakekuberay"
	"github.com/capmgr/capmgr/test/judge"
)

// world has the objects of the API server and the state of the cloud provider.
type world struct {
	faults *faultSource
	config *v1alpha1.Config

	// recorders keep the ledger. A slow write may outlast the rest of their process.
	recorders sync.WaitGroup

	mu             sync.Mutex
	serial         uint64
	changes        uint64 // counts changes of objects
	pods           *store[*corev1.Pod]
	nodes          *store[*corev1.Node]
	queues         *store[*queuev2.Queue]
	leafQueues     int // This includes a queue that is deleted for a moment.
	classes        *store[*schedulingv1.PriorityClass]
	clusters       *store[*rayv1.RayCluster]
	operator       fakekuberay.Operator
	requests       *store[*v1alpha1.CapacityRequest]
	budgets        *store[*policyv1.PodDisruptionBudget]
	stateConfigMap *corev1.ConfigMap // saved state of the manager
	ledger         ledger.MemoryStore
	bill           []float64 // This has the dollars that the cloud has charged until each second.
	phantomCost    float64   // This is what the phantoms of all groups would have cost.
	groups         map[string]*group
	nodeClaims     *nodeClaims // nil unless the node groups have the provider karpenter
	tokens         map[string]*launch
	clientTokens   map[string][]string // clientTokens has the tokens of each CapacityRequest, even deleted ones.

	rayJobs    *store[*rayv1.RayJob]
	jobs       map[string]*job
	takenPods  map[types.UID]bool // capmgr has stopped these pods.
	urgentPods []string           // These keys are sorted by age.
	notices    []*notice
	reached    map[situation]int

	rayServices *store[*rayv1.RayService]
	deployments *store[*appsv1.Deployment]
	replicaSets *store[*appsv1.ReplicaSet]
	services    []*service
	image       image // New instances get this image.
	isTroubled  bool  // Events may stop pods and nodes, and limits may leave no room for a replacement.

	bindsForbidden map[string]bool  // gangs for which an admission policy rejects binds, by name
	deletedByHand  map[string]bool  // groups of shared GPUs whose holder was deleted by hand
	failingCalls   map[string]error // Calls with these keys fail.
	watchFrozen    bool             // no watch events are delivered
	webhookStopped bool             // new Ray pods may go to kube-scheduler
	gatesPods      bool             // new pods get a scheduling gate

	hanging       map[types.UID]bool // pods that do not terminate
	gains         gains
	parentChanged time.Time // parentChanged is when the parent of any queue last changed.
	podGPUs       memo[corev1.Pod, int64]
	rayGroups     memo[rayv1.RayCluster, []snapshot.Subgroup]
	labelDelay    time.Duration // see labelLate; 0: nodes get no such label

	// Until these times, all calls are throttled.
	apiThrottledUntil, cloudThrottledUntil time.Time

	// limitsChanged has, by name, when the limit of a queue changed or a gang was suspended or resized by its user.
	limitsChanged map[string]time.Time
	slowCalls     []slowCall

	protected  map[string]time.Time // since when nodes have the do-not-disrupt annotation
	uncordoned map[string]time.Time // when nodes were last uncordoned

	lastPods     map[types.UID]string        // see gang.pods
	partialFor   map[types.UID]time.Duration // how long gangs were partly bound
	unusedFor    map[string]time.Duration    // how long instances of incomplete purchases exist
	drainingFor  map[string]time.Duration    // how long nodes have the draining taint
	wasComplete  map[types.UID]bool          // gangs that were complete before
	overLimit    []limitViolation
	repeated     []repeatedPurchase
	sharedNodes  map[string]sharedNodes // by request
	judge        judge.Limits
	lastEviction map[string]time.Time // when pods of a queue were last evicted
	gaveWay      map[string]time.Time // This has when a plan last let an instance give way to waiting work.
	evictions    map[types.UID]int    // by gang
	launches     []time.Time          // when the manager launched instances

	occupied map[string]bool    // nodes with pods
	calls    map[string]repeats // calls counts the manager's calls by object and verb.

	faultsEnded bool     // faults and events have ended
	violations  []string // see violation
	log         []string
	starts      int
	truncated   int      // cycles that left gangs to the next one
	leader      *process // leader is the manager's process, or nil if none is running.
	gangsAt     uint64   // value of changes for cachedGangs
	cachedGangs []*gang  // see gangs

	// Values that depend only on objects are recomputed when the objects change. These fields hold the value of changes
	// at the last computation.
	reconciledAt, occupiedAt, judgedAt uint64

	lastPromises        []snapshot.Promise  // These are the promises of the most recent plan.
	countedOnOtherNodes map[types.UID]bool  // These gangs have bought nodes for only some of their workers.
	mostHeld            map[types.UID]int64 // This has the most GPUs, in thousandths, that each gang has held.
	// preempted has the gangs of which capmgr has tried to evict a pod.
	preempted  map[types.UID]bool
	keptPlaces map[types.UID]int64 // see noteKeptPlaces

	boundByOthers []types.UID // These RayClusters have had a pod that kube-scheduler bound.
	racers        []types.UID // Another scheduler has bound these pods to a place that capmgr took at the same time.
}

func emptyWorld(d *faultSource) *world {
	w := &world{faults: d, config: &v1alpha1.Config{Queues: map[string]v1alpha1.QueueConfiguration{}},
		groups: map[string]*group{}, tokens: map[string]*launch{}, clientTokens: map[string][]string{},
		bindsForbidden: map[string]bool{}, deletedByHand: map[string]bool{}, limitsChanged: map[string]time.Time{},
		protected: map[string]time.Time{}, uncordoned: map[string]time.Time{},
		lastPods: map[types.UID]string{}, partialFor: map[types.UID]time.Duration{},
		unusedFor:   map[string]time.Duration{},
		drainingFor: map[string]time.Duration{}, wasComplete: map[types.UID]bool{},
		lastEviction: map[string]time.Time{}, gaveWay: map[string]time.Time{}, sharedNodes: map[string]sharedNodes{},
		judge:     judge.Limits{IsDelayed: true},
		evictions: map[types.UID]int{}, calls: map[string]repeats{}, ledger: ledger.MemoryStore{}, bill: []float64{0}}
	w.pods, w.nodes, w.queues =
		newStore[*corev1.Pod](w, "pod"), newStore[*corev1.Node](w, "node"), newStore[*queuev2.Queue](w, "queue")
	w.budgets = newStore[*policyv1.PodDisruptionBudget](w, "budget")
	w.rayJobs, w.jobs = newStore[*rayv1.RayJob](w, "rayjob"), map[string]*job{}
	w.takenPods, w.reached = map[types.UID]bool{}, map[situation]int{}
	w.rayServices = newStore[*rayv1.RayService](w, "rayservice")
	w.deployments, w.replicaSets = newStore[*appsv1.Deployment](w, "deployment"), newStore[*appsv1.ReplicaSet](w, "replicaset")
	w.hanging, w.countedOnOtherNodes = map[types.UID]bool{}, map[types.UID]bool{}
	w.preempted = map[types.UID]bool{}
	w.mostHeld, w.keptPlaces = map[types.UID]int64{}, map[types.UID]int64{}
	w.gains = gains{map[types.UID]bool{}, map[types.UID]time.Time{}}
	w.classes = newStore[*schedulingv1.PriorityClass](w, "class")
	w.clusters, w.requests =
		newStore[*rayv1.RayCluster](w, "raycluster"), newStore[*v1alpha1.CapacityRequest](w, "request")
	return w
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// logf adds a line to the log, which is printed if the seed fails.
func (w *world) logf(format string, args ...any) {
	w.locked(func() { w.logLocked(format, args...) })
}

func (w *world) logLocked(format string, args ...any) {
	w.log = append(w.log, time.Since(epoch).Truncate(time.Millisecond).String()+" "+fmt.Sprintf(format, args...))
}

// violation reports a violated invariant. The caller holds the lock.
func (w *world) violation(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	w.logLocked("VIOLATION %s", text)
	if !slices.Contains(w.violations, text) {
		w.violations = append(w.violations, text)
	}
}

func (w *world) hasViolations() (found bool) {
	w.locked(func() { found = len(w.violations) > 0 })
	return found
}

// epoch is the start of virtual time in testing/synctest.
var epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

func now() metav1.Time { return metav1.NewTime(time.Now().Truncate(time.Second)) }

func (w *world) podsOn(node string) []*corev1.Pod {
	var out []*corev1.Pod
	for _, p := range w.pods.list() {
		if node != "" && p.Spec.NodeName == node {
			out = append(out, p)
		}
	}
	return out
}

// deletePod deletes a pod as the API server does.
func (w *world) deletePod(p *corev1.Pod) {
	switch {
	case p.Spec.NodeName == "":
		w.pods.drop(p)
	case p.DeletionTimestamp == nil:
		w.pods.edit(p, func(p *corev1.Pod) { at := now(); p.DeletionTimestamp = &at })
	}
}

const podGrace = 10 * time.Second

// collectGarbage deletes objects whose owner or node is gone, and pods at the end of their grace period.
func (w *world) collectGarbage() {
	for _, rc := range w.clusters.list() {
		if ref := metav1.GetControllerOfNoCopy(rc); ref != nil && !w.owns(rc.Namespace, *ref) {
			w.clusters.drop(rc)
		}
	}
	for _, p := range w.pods.list() {
		deleted := p.Spec.NodeName != "" && w.nodes.get("/"+p.Spec.NodeName) == nil
		if deleted || p.DeletionTimestamp != nil &&
			time.Since(p.DeletionTimestamp.Time) > podGrace && !w.hanging[p.UID] {
			w.pods.drop(p)
			continue
		}
		if ref := metav1.GetControllerOfNoCopy(p); ref != nil && ref.Kind == "RayCluster" && w.clusters.get(p.Namespace+"/"+ref.Name) == nil {
			w.deletePod(p)
		}
	}
	for _, r := range w.requests.list() {
		for _, ref := range r.OwnerReferences {
			if !w.owns(r.Namespace, ref) {
				w.requests.drop(r)
			}
		}
	}
}

// owns reports whether an owner still exists with the same UID.
func (w *world) owns(namespace string, ref metav1.OwnerReference) bool {
	switch ref.Kind {
	case "RayCluster":
		rc := w.clusters.get(namespace + "/" + ref.Name)
		return rc != nil && rc.UID == ref.UID
	case "RayJob":
		j := w.rayJobs.get(namespace + "/" + ref.Name)
		return j != nil && j.UID == ref.UID
	case "Node":
		n := w.nodes.get("/" + ref.Name)
		return n != nil && n.UID == ref.UID
	case "Pod":
		p := w.pods.get(namespace + "/" + ref.Name)
		return p != nil && p.UID == ref.UID
	}
	return true
}

// queueAndAncestors returns the names of a queue and its ancestors, leaf first.
func (w *world) queueAndAncestors(queue string) []string {
	var names []string
	for q := w.queues.get("/" + queue); q != nil; q = w.queues.get("/" + q.Spec.ParentQueue) {
		names = append(names, q.Name)
	}
	return names
}

func sorted[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

func queueOf(o metav1.Object) string { return o.GetLabels()[v1alpha1.QueueLabel] }

func (w *world) logText() string { return strings.Join(w.log, "\n") }
