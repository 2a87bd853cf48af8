package ledger

import (
	"cmp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// owner is an account, and the workload in it if there is one.
type owner struct {
	Account

	workload snapshot.ObjectRef
}

// share is the part of a machine that goes to one owner and category. The shares of a machine add up to exactly its GPUs
// and its price.
type share struct {
	owner    owner
	category Category
	rate     rate
	// isReclaimable is true for an idle share that an idle policy could have taken back by now.
	isReclaimable bool
	// pod is nil for the part that no pod holds.
	pod *snapshot.Pod
	// gang is the gang that holds or has bought the share. It may be nil.
	gang *snapshot.Gang
}

// shares divides a machine. A node with GPUs is charged wholly to its GPUs, and any other node is charged to its CPUs.
func (f *fleet) shares(m *machine) (shares []share) {
	whole := f.rateOf(m)
	left := whole
	if m.node != nil {
		by, size := snapshot.GPU, whole.MilliGPU
		if size == 0 {
			by, size = snapshot.CPU, max(1, m.node.Allocatable.MilliCPU)
		}
		free := size
		for _, p := range m.node.Pods {
			s, isCharged := f.shareOf(p)
			if !isCharged {
				continue
			}
			// The pods may request more than there is, for example after a GPU has failed.
			held := min(free, by.Of(p.RequestOn(m.node)))
			free -= held
			s.rate = rate{whole.MilliGPU * held / size, left.Hourly - part(whole.Hourly, free, size)}
			left = left.sub(s.rate)
			s.isReclaimable = f.isReclaimable(m, s)
			if s.rate == (rate{}) {
				s.owner.workload = snapshot.ObjectRef{} // Workloads that cost nothing need no record.
			} else {
				m.lastUser = s.owner.Account
			}
			shares = append(shares, s)
		}
	}
	if left != (rate{}) {
		s := f.unheldShare(m)
		s.rate = left
		shares = append(shares, s)
	}
	return shares
}

func part(price snapshot.Dollars, numerator, denominator int64) snapshot.Dollars {
	return price * snapshot.Dollars(numerator) / snapshot.Dollars(denominator)
}

// shareOf returns the owner and category of a pod, or false if the pod is not charged.
func (f *fleet) shareOf(p *snapshot.Pod) (share, bool) {
	s := share{pod: p, gang: f.snapshot.Gang(p.Gang)}
	switch {
	case p.BelongsToNode:
		return s, false
	case s.gang != nil:
		s.owner = ownerOfGang(s.gang)
	case p.Object == nil:
		s.owner.Namespace = p.Namespace
	case p.Gang == "" && p.Object.Spec.NodeName == "": // Another scheduler has only nominated the node.
		return s, false
	default:
		s.owner = f.ownerOfPod(p)
	}
	switch _, wasEvicted := f.evicted[p.Gang]; {
	case useOf(p, s.gang) == snapshot.NotInUse:
		s.category = Idle
	case isLeaving(p) && (wasEvicted || p.LosesNode) && s.gang != nil && !savesWork(s.gang, p):
		s.category = Lost
	}
	return s, true
}

// useOf combines all evidence of whether a pod uses what it holds. Its gang may be nil.
func useOf(p *snapshot.Pod, g *snapshot.Gang) snapshot.Use {
	if g == nil {
		return p.GPUUse()
	}
	use := max(p.GPUUse(), g.RayUseOf(p))
	if g.End != nil {
		return max(use, snapshot.NotInUse)
	}
	return use
}

// unheldShare returns the owner and category of the part of a machine that no pod holds.
func (f *fleet) unheldShare(m *machine) share {
	g, note := f.groupOf(m), f.notes[m.name]
	if note.buyer != (owner{}) {
		m.lastUser = note.buyer.Account
	}
	last := owner{Account: m.lastUser}
	switch {
	case note.isReleased:
		return share{owner: last, category: ScaleDown}
	case note.isAwaited || m.node == nil:
		return share{owner: cmp.Or(note.buyer, last), category: Booting, gang: f.snapshot.Gang(note.gang)}
	case g == nil || slices.ContainsFunc(m.node.Pods, func(p *snapshot.Pod) bool { return !p.BelongsToNode }):
		return share{category: Spare}
	case note.keptFor != "" && m.node.Usable:
		return share{owner: owner{Account: Account{Queue: note.keptFor}}, category: Spare}
	case m.node.IdleSince.IsZero(): // An empty node has this time once it has been usable.
		return share{owner: last, category: Booting}
	case !m.node.Usable:
		return share{owner: last, category: ScaleDown}
	}
	// A node that outlasts its idle time is kept on purpose: by a minimum, a buffer, a reservation or an annotation.
	if due := m.node.IdleSince.Add(g.ScaleDownAfterIdle + terminationTime); f.isBefore(m, due) {
		return share{owner: last, category: ScaleDown}
	}
	return share{category: Spare}
}

// terminationTime is how long it may take until the cloud lists an instance as terminating.
const terminationTime = 30 * time.Second

func ownerOfGang(g *snapshot.Gang) owner {
	return owner{Account{g.Queue, g.Namespace}, cmp.Or(g.RootOwner, g.Ref())}
}

// jobSetLabel is on each pod of a JobSet.
const jobSetLabel = "jobset.sigs.k8s.io/jobset-name"

// ownerOfPod returns the owner of a pod that capmgr does not schedule. The snapshot lacks the objects above such a pod, so
// its top owner is derived from its controller and its labels.
func (f *fleet) ownerOfPod(p *snapshot.Pod) owner {
	labels := p.Object.Labels
	o := owner{Account: Account{Queue: cmp.Or(labels[v1alpha1.QueueLabel], labels[v1alpha1.LegacyQueueLabel]), Namespace: p.Namespace}}
	controller := metav1.GetControllerOfNoCopy(p.Object)
	switch hash := labels[appsv1.DefaultDeploymentUniqueLabelKey]; {
	case controller == nil:
		o.workload = snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Name: p.Name, UID: p.UID}
	case f.rayClusters[string(controller.UID)].Namespace == p.Namespace:
		cluster := f.rayClusters[string(controller.UID)]
		o.Queue, o.workload = cmp.Or(o.Queue, cluster.Queue), cluster.workload
	case controller.Kind == "ReplicaSet" && hash != "":
		o.workload = snapshot.ObjectRef{APIVersion: "apps/v1", Kind: "Deployment", Name: strings.TrimSuffix(controller.Name, "-"+hash)}
	case labels[jobSetLabel] != "":
		o.workload = snapshot.ObjectRef{APIVersion: "jobset.x-k8s.io/v1alpha2", Kind: "JobSet", Name: labels[jobSetLabel]}
	default:
		o.workload = snapshot.ObjectRef{
			APIVersion: clipped(controller.APIVersion), Kind: clipped(controller.Kind),
			Name: clipped(controller.Name), UID: clipped(string(controller.UID)),
		}
	}
	o.workload.Namespace, o.workload.Name = p.Namespace, clipped(o.workload.Name)

	// A label must not spend the budget of a queue that the namespace may not use.
	for q := range f.snapshot.Ancestry(o.Queue) {
		if q.Namespaces != nil && !slices.Contains(q.Namespaces, p.Namespace) {
			o.Queue = ""
		}
	}
	return o
}

// clipped shortens a text to the longest name of an object. The API server does not limit the fields of an owner reference.
func clipped(text string) string { return strings.ToValidUTF8(text[:min(len(text), 253)], "") }
