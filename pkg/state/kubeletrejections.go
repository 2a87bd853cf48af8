package state

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// faultHistory holds the pods that kubelets refused to run although they fit, and the remedies that decisions have
// chosen for such nodes and for nodes with broken GPUs.
type faultHistory struct {
	pending  []snapshot.RejectedPod // No decision has seen these yet.
	backoffs []snapshot.RejectionBackoff
	repairs  []string // See snapshot.Remedies.
}

// observe records a pod if its kubelet has rejected it, which shows as a failed pod in which no container was ever created. A pod that is
// not in the cache is ignored, because it either failed before the manager started or has already been recorded.
func (r *faultHistory) observe(cached *pod, now *corev1.Pod) {
	if cached != nil && cached.ours && now.Status.Phase == corev1.PodFailed &&
		now.Status.Reason != "" && now.Spec.NodeName != "" &&
		len(now.Status.ContainerStatuses)+len(now.Status.InitContainerStatuses) == 0 {
		r.pending = append(r.pending, snapshot.RejectedPod{
			Node:   now.Spec.NodeName,
			Class:  cached.class,
			Reason: now.Status.Reason,
		})
	}
}

// RecordRemedies stores what the last decision chose to do about faulty nodes, and whom it preempts. It does not ask for another scheduling
// cycle.
func (h *history) RecordRemedies(r snapshot.Remedies) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, name := range slices.Concat(h.faults.repairs, r.Repairs) {
		h.markNode(name)
	}
	h.records.addDisplacements(r.Displacements)
	h.faults.repairs, h.faults.backoffs = r.Repairs, r.Backoffs
	h.faults.pending = h.faults.pending[min(r.Seen, len(h.faults.pending)):]
}

// addTo adds the new rejections and the current remedies to a snapshot.
func (r *faultHistory) addTo(snap *snapshot.Snapshot) {
	snap.RejectedPods = r.pending
	snap.Remedies = snapshot.Remedies{Repairs: r.repairs, Backoffs: r.backoffs}
}

// SavedRejection is the back-off of a class of pods on a node, or in a node group. Times are in Unix seconds.
type SavedRejection struct {
	Node       string `json:"node,omitempty"`
	NodeGroup  string `json:"nodeGroup,omitempty"`
	Class      string `json:"class"`
	Reason     string `json:"reason"`
	Failures   int    `json:"failures"`
	Until      int64  `json:"until"`
	Expires    int64  `json:"expires"`
	RejectedOn string `json:"rejectedOn,omitempty"` // This lists nodes of the group, separated by commas.
}

// maxSavedRejections limits the size of the ConfigMap. Nodes whose back-off is not saved are simply tried once more after a restart.
const maxSavedRejections = 200

func (r *faultHistory) saved() (all []SavedRejection) {
	for _, b := range r.backoffs[:min(len(r.backoffs), maxSavedRejections)] {
		all = append(all, SavedRejection{b.Node, b.NodeGroup, b.Class, b.Reason, b.Failures,
			b.Until.Unix(), b.Expires.Unix(), strings.Join(b.RejectedOn, ",")})
	}
	return all
}

func (r *faultHistory) restore(saved []SavedRejection) {
	r.backoffs = nil
	for _, s := range saved {
		r.backoffs = append(r.backoffs, snapshot.RejectionBackoff{
			KubeletRejection: snapshot.KubeletRejection{Class: s.Class, Reason: s.Reason, Until: time.Unix(s.Until, 0)},
			Node:             s.Node,
			NodeGroup:        s.NodeGroup,
			Failures:         max(s.Failures, 0),
			Expires:          time.Unix(s.Expires, 0),
			RejectedOn:       strings.Split(s.RejectedOn, ","),
		})
	}
}
