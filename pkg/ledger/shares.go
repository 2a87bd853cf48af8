package ledger

import (
	"cmp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/billing"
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
	terms

	owner owner
	// pod is nil for the part that no pod holds.
	pod *snapshot.Pod
	// isEvicted is true if a recent plan has evicted the pod.
	isEvicted bool
	// gang is the gang that holds or has bought the share. It may be nil.
	gang *snapshot.Gang
}

// terms has the amounts of a share.
type terms struct {
	category Category
	gpuModel string
	rate     rate
	// free is what a pod pays in addition for GPUs that no pod holds. Its category is Spare.
	free rate
	// use is billing.Part.Use.
	use   int64
	marks Marks
	// isReclaimable is true for an idle share that an idle policy could have taken back by now.
	isReclaimable bool
}

// shares divides a machine.
func (f *fleet) shares(m *machine) (shares []share) {
	bill, note, pods := f.billOf(m), f.notes[m.name], billing.PayingPods(m.node)
	m.price, m.gpuModel, m.mayGo = f.priceOf(m), f.modelOf(f.groupOf(m), m.node), bill.PodsPayAll
	if note.isAwaited && note.buyer != (owner{}) { // The free part is kept for the buyer, who therefore pays for it.
		bill.PodsPayAll = false
	}
	parts, rest := bill.Divide(pods)
	for k, p := range pods {
		s := f.shareOf(p)
		s.rate, s.free, s.use = rate(parts[k].Held), rate(parts[k].Free), parts[k].Use
		paid := s.rate.add(s.free)
		s.marks, s.gpuModel = m.price.marks(paid), m.gpuModel
		f.markUse(m, &s)
		if paid == (rate{}) {
			s.owner.workload = snapshot.ObjectRef{} // Workloads that cost nothing need no record.
		} else {
			m.lastUser = s.owner.Account
		}
		shares = append(shares, s)
	}
	if rest == (billing.Rate{}) {
		return shares
	}
	for _, s := range f.unheldShares(m, rest) {
		s.marks, s.gpuModel = m.price.marks(s.rate), m.gpuModel
		shares = append(shares, s)
	}
	return shares
}

// markUse adds to the share of a pod what is known about the use of its GPUs.
func (f *fleet) markUse(m *machine, s *share) {
	held := s.rate.MilliGPU
	if useOf(s.pod, s.gang) == snapshot.UseUnknown && !s.pod.GPUUtilization.Measured {
		s.marks[Unmeasured] = held
	}
	if u := s.pod.GPUUtilization; u.Measured {
		s.marks[Sampled], s.marks[Utilized] = held, (held*int64(u.Percent)+50)/100
	}
	isReclaimable, isUpperBound := f.isReclaimable(m, s)
	s.isReclaimable = isReclaimable
	if isReclaimable && isUpperBound {
		s.marks[Unconfirmed] = held
	}
}

// shareOf returns the owner and category of a pod.
func (f *fleet) shareOf(p *snapshot.Pod) share {
	s := share{pod: p, gang: f.snapshot.Gang(p.Gang)}
	switch {
	case s.gang != nil:
		s.owner = ownerOfGang(s.gang)
	case p.Object == nil:
		s.owner.Namespace = p.Namespace
	default:
		s.owner = f.ownerOfPod(p)
	}
	s.isEvicted = f.isEvicted(p)
	switch {
	case useOf(p, s.gang) == snapshot.NotInUse:
		s.category = Idle
	case isLeaving(p) && (s.isEvicted || p.LosesNode) && s.gang != nil && !savesWork(s.gang, p):
		s.category = Lost
	}
	return s
}

// useOf combines all evidence of whether a pod uses what it holds. Its gang may be nil.
func useOf(p *snapshot.Pod, g *snapshot.Gang) snapshot.Use {
	if g == nil {
		return p.GPUUse()
	}
	use := max(p.GPUUse(), g.RayUseOf(p))
	if g.End != nil || g.Health == snapshot.Failing || p.Failing {
		return max(use, snapshot.NotInUse)
	}
	return use
}

// unheldShares divides the part of a machine that no pod pays for.
func (f *fleet) unheldShares(m *machine, rest billing.Rate) (shares []share) {
	s := share{terms: terms{rate: rate(rest)}, gang: f.snapshot.Gang(f.notes[m.name].gang)}
	s.owner, s.category = f.unheldShare(m, rest.MilliGPU > 0)
	if s.category != ScaleDown || len(m.users) == 0 {
		return []share{s}
	}
	weights := make([]int64, len(m.users))
	for k, u := range m.users {
		weights[k] = max(1, u.Use)
	}
	for k, part := range rest.Split(weights) {
		shares = append(shares, share{owner: owner{Account: m.users[k].Account}, terms: terms{category: ScaleDown, rate: rate(part)}})
	}
	return shares
}

// unheldShare returns the owner and category of the part of a machine that no pod holds.
func (f *fleet) unheldShare(m *machine, hasGPUs bool) (owner, Category) {
	g, note := f.groupOf(m), f.notes[m.name]
	if note.buyer != (owner{}) {
		m.lastUser = note.buyer.Account
	}
	if m.lastUser == (Account{}) && g != nil && m.node != nil { // The purchase may have ended before the node registered.
		m.lastUser.Queue = cmp.Or(g.Instance(m.node.InstanceID), &snapshot.Instance{}).Queue
	}
	last := owner{Account: m.lastUser}
	switch {
	case note.isReleased:
		return last, ScaleDown
	case note.isAwaited || m.node == nil:
		return cmp.Or(note.buyer, last), Booting
	case g == nil && m.mayGo && hasGPUs && len(m.users) > 0: // Karpenter terminates the node.
		return owner{}, ScaleDown
	case g == nil || slices.ContainsFunc(m.node.Pods, func(p *snapshot.Pod) bool { return !p.BelongsToNode }):
		return owner{}, Spare
	case note.keptFor != "" && m.node.Usable:
		return owner{Account: Account{Queue: note.keptFor}}, Spare
	case m.node.IdleSince.IsZero(): // An empty node has this time once it has been usable.
		return last, Booting
	case hasGPUs && !m.mayGo:
		return owner{}, Spare
	case !m.node.Usable:
		return last, ScaleDown
	}
	// A node that outlasts its idle time is kept on purpose: by a minimum, a buffer, a reservation or an annotation.
	if due := m.node.IdleSince.Add(g.ScaleDownAfterIdle + terminationTime); f.isBefore(m, due) {
		return last, ScaleDown
	}
	return owner{}, Spare
}

// terminationTime is how long it may take until the cloud lists an instance as terminating.
const terminationTime = 30 * time.Second

func ownerOfGang(g *snapshot.Gang) owner {
	o := owner{Account{g.Queue, g.Namespace}, WorkloadOf(g)}
	if o.Queue == "" && len(g.Members) > 0 {
		o.Queue = g.Members[0].LabeledQueue
	}
	return o
}

// WorkloadOf returns the workload that a gang is charged to. Several gangs may have the same one, as the pods of a Job do.
func WorkloadOf(g *snapshot.Gang) snapshot.ObjectRef {
	if g.PodOwner.Kind == "RayJob" { // The pod itself names only the RayCluster of an earlier attempt.
		return g.PodOwner
	}
	hasOnlyController := g.RootOwner == snapshot.ObjectRef{} && g.Controller != ""
	if hasOnlyController && len(g.Members) > 0 && g.Members[0].Object != nil {
		return workloadOfPod(g.Members[0])
	}
	return cmp.Or(g.RootOwner, g.Ref())
}

// jobSetLabel is on each pod of a JobSet.
const jobSetLabel = "jobset.sigs.k8s.io/jobset-name"

// workloadOfPod derives the workload of a pod from its controller and its labels, because the snapshot lacks the objects above it.
func workloadOfPod(p *snapshot.Pod) (w snapshot.ObjectRef) {
	labels, controller := p.Object.Labels, metav1.GetControllerOfNoCopy(p.Object)
	switch hash := labels[appsv1.DefaultDeploymentUniqueLabelKey]; {
	case controller == nil:
		w = snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Name: p.Name, UID: p.UID}
	case controller.Kind == "ReplicaSet" && hash != "":
		w = snapshot.ObjectRef{APIVersion: "apps/v1", Kind: "Deployment", Name: strings.TrimSuffix(controller.Name, "-"+hash)}
	case labels[jobSetLabel] != "":
		w = snapshot.ObjectRef{APIVersion: "jobset.x-k8s.io/v1alpha2", Kind: "JobSet", Name: labels[jobSetLabel]}
	default:
		w = snapshot.ObjectRef{
			APIVersion: clipped(controller.APIVersion), Kind: clipped(controller.Kind),
			Name: controller.Name, UID: clipped(string(controller.UID)),
		}
	}
	w.Namespace, w.Name = p.Namespace, clipped(w.Name)
	return w
}

// ownerOfPod returns the owner of a pod that capmgr does not schedule.
func (f *fleet) ownerOfPod(p *snapshot.Pod) owner {
	labels := p.Object.Labels
	queue := cmp.Or(p.LabeledQueue, labels[v1alpha1.QueueLabel], labels[v1alpha1.LegacyQueueLabel])
	o := owner{Account{queue, p.Namespace}, workloadOfPod(p)}
	if cluster, found := f.rayClusters[o.workload.UID]; found && cluster.Namespace == p.Namespace {
		o.Queue, o.workload = cmp.Or(o.Queue, cluster.Queue), cluster.workload
	}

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
