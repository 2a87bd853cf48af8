package snapshot

import "time"

// RejectedPod is a pod that its kubelet refused to run although it fits.
type RejectedPod struct{ Node, Class, Reason string }

// Remedies is what decisions do about faulty nodes and about gangs that lack room. Each plan has all of them, and the next
// snapshot passes them on.
type Remedies struct {
	Repairs  []string           // nodes that are being replaced
	Backoffs []RejectionBackoff // those of node groups first
	Seen     int                // how many of Snapshot.RejectedPods they account for

	// Displacements has the preemptions of one decision. The next snapshot passes them on in the GangHistory of both sides.
	Displacements []Displacement
}

// RejectionBackoff keeps a class of pods from a node, or from new nodes of a node group.
type RejectionBackoff struct {
	KubeletRejection
	Node, NodeGroup string // one of them is set
	Failures        int
	Expires         time.Time // when the failures are forgotten
	RejectedOn      []string  // nodes of the node group
}

// SetReplaced marks a node that is being replaced because of its GPUs.
func (n *Node) SetReplaced() {
	n.Interruption, n.Cordoned, n.Usable = UnhealthyGPUs, true, false
	n.UnusableReason = "it is being replaced, because " + n.UnhealthyText()
}
