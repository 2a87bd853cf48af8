package placement

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// sharedGPU is a GPU that pods share.
type sharedGPU struct {
	group       string // This is the ID of the GPU, as in the Sharing.Groups of its pods.
	used        int64  // This is in thousandths of the GPU.
	terminating int64  // This is the part of used that belongs to terminating pods.
	sharesSMs   bool   // This is the compute mode, which is the same for all pods on the GPU.
	exists      bool   // The GPU was already shared before this decision.
	isUnheld    bool   // The GPU has lost its holder, so no pod may join it.
}

// usedAt returns how many thousandths of the GPU are used. If soon is true, terminating pods are treated as already gone.
func (g sharedGPU) usedAt(soon bool) int64 {
	if soon {
		return g.used - g.terminating
	}
	return g.used
}

// withPod returns a copy of the list in which a pod uses the GPUs of the given groups, or stops using them if sign is -1. request is
// what the pod uses on this node.
func withPod(list []sharedGPU, p *snapshot.Pod, groups []string, request snapshot.Resources, sign int) []sharedGPU {
	part := int64(sign) * partOf(p, request.MilliGPU)
	list = slices.Clone(list)
	for _, group := range groups {
		k := slices.IndexFunc(list, func(g sharedGPU) bool { return g.group == group })
		if k < 0 {
			k = len(list)
			list = append(list, sharedGPU{group: group, sharesSMs: p.Sharing.SharesSMs})
		}
		list[k].used += part
		if p.GoesSoon() {
			list[k].terminating += part
		}
	}
	return slices.DeleteFunc(list, func(g sharedGPU) bool { return g.used == 0 })
}

// leaving returns a copy of the list in which a pod's parts of its GPUs count as terminating. If sign is -1, it reverses that.
func leaving(list []sharedGPU, p *snapshot.Pod, sign int) []sharedGPU {
	list = slices.Clone(list)
	for k := range list {
		if slices.Contains(p.Sharing.Groups, list[k].group) {
			list[k].terminating += int64(sign) * partOf(p, p.Request.MilliGPU)
		}
	}
	return list
}

// partOf returns how many thousandths of each shared GPU a pod uses, given that it uses milliGPU in total.
func partOf(p *snapshot.Pod, milliGPU int64) int64 { return milliGPU / int64(p.Sharing.Count) }

// leastGPUs returns a lower bound for the thousandths of GPUs that a pod uses. For a pod that requests GPU memory, the real amount
// depends on the node.
func leastGPUs(p *snapshot.Pod) int64 {
	if p.Sharing.Memory > 0 {
		return 1
	}
	return p.Request.MilliGPU
}

// largestPart returns the largest free part of any shared GPU, in thousandths.
func (c *capacity) largestPart() (part int64) {
	for _, g := range c.shared {
		part = max(part, 1000-g.used)
	}
	return part
}

// wholeGPUs returns the free GPUs, in thousandths, without the free parts of shared GPUs.
func (c *capacity) wholeGPUs(soon bool) int64 {
	free := c.free.MilliGPU
	if soon {
		free += c.terminating.MilliGPU
	}
	for _, g := range c.shared {
		if used := g.usedAt(soon); used > 0 {
			free -= 1000 - used
		}
	}
	return free
}

// startedGPUs returns the groups of the GPUs that a pod can join, with the fullest first. These GPUs are already shared, have enough
// room, and are in the pod's compute mode. milliGPU is what the pod uses on this node.
func (c *capacity) startedGPUs(p *snapshot.Pod, milliGPU int64, soon bool) (groups []string) {
	var fitting []sharedGPU
	part := partOf(p, milliGPU)
	for _, g := range c.shared {
		// Skip a GPU whose pods are all leaving, because it may have been vacated for a pod that needs the whole GPU.
		if g.usedAt(true) == 0 || g.isUnheld || g.usedAt(soon)+part > 1000 || g.sharesSMs != p.Sharing.SharesSMs {
			continue
		}
		// A GPU that this decision begins to share may be one that terminating pods still use.
		if g.exists || c.wholeGPUs(soon) >= 0 {
			fitting = append(fitting, g)
		}
	}
	slices.SortFunc(fitting, func(a, b sharedGPU) int {
		return cmp.Or(cmp.Compare(b.usedAt(soon), a.usedAt(soon)), cmp.Compare(a.group, b.group))
	})
	for _, g := range fitting {
		groups = append(groups, g.group)
	}
	return groups
}

// hasGPUs reports whether a pod can use the free GPUs, assuming that their sum covers its request. An ordinary pod needs whole GPUs,
// and a sharing pod needs a large enough part of each GPU.
func (c *capacity) hasGPUs(p *snapshot.Pod, milliGPU int64, soon bool) bool {
	if p.Sharing.Count == 0 {
		return milliGPU == 0 || milliGPU <= c.wholeGPUs(soon)
	}
	missing := c.newHolders(p, milliGPU, soon)
	return missing == 0 || int64(missing)*1000 <= c.wholeGPUs(soon)
}

// newHolders returns how many additional GPUs become shared if a pod runs on the node. Each of them needs a holder, which is a pod that
// capmgr runs on the node.
func (c *capacity) newHolders(p *snapshot.Pod, milliGPU int64, soon bool) int {
	if p.Sharing.Count == 0 {
		return 0
	}
	return max(0, p.Sharing.Count-len(c.startedGPUs(p, milliGPU, soon)))
}

// chooseGPUs returns the groups of the shared GPUs that a pod gets on a node. It uses GPUs that are already shared first, and creates
// new groups for the rest.
func (m *Model) chooseGPUs(p *snapshot.Pod, n *Node, milliGPU int64) []string {
	groups := n.startedGPUs(p, milliGPU, !n.hasGPUs(p, milliGPU, false))
	groups = groups[:min(len(groups), p.Sharing.Count)]
	for k := 0; len(groups) < p.Sharing.Count; k++ {
		id := fmt.Sprintf("%s\n%s\n%d", n.Name, p.UID, k)
		if !p.Exists() {
			// An existing pod may join this GPU. Its holder then outlives the decision, so the ID must be specific to the node.
			id = fmt.Sprintf("%s\nplanned\n%d\n%d", n.Name, len(m.Changes), k)
		}
		sum := sha256.Sum256([]byte(id))
		if group := hex.EncodeToString(sum[:8]); !n.isShared(group) {
			groups = append(groups, group)
		}
	}
	return groups
}

// isShared reports whether a group exists. An earlier attempt to bind the same pod may have created it, and its GPU is
// used by others or about to be released.
func (n *Node) isShared(group string) bool {
	return slices.ContainsFunc(n.shared, func(g sharedGPU) bool { return g.group == group }) ||
		slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return p.Sharing.HeldGroup == group })
}

// gpuShortage returns why a pod cannot use the free GPUs of a node, although their sum covers its request.
func (c *capacity) gpuShortage(p *snapshot.Pod, request snapshot.Resources) Rule {
	if p.Sharing.Count == 0 {
		return Rule{Kind: OnlyPartsFree}
	}
	otherMode := *p
	otherMode.Sharing.SharesSMs = !p.Sharing.SharesSMs
	if len(c.startedGPUs(&otherMode, request.MilliGPU, false)) > 0 {
		return Rule{Kind: OtherComputeMode}
	}
	return Rule{Kind: NoPartFree, Part: partOf(p, request.MilliGPU), GPUs: p.Sharing.Count}
}

// findSharing returns the best node on which a pod can join GPUs that are already shared, or nil if there is none. Joining them keeps
// whole GPUs free.
func (m *Model) findSharing(p *snapshot.Pod, s *Search) (*Node, error) {
	var best candidate
	for r := range m.sharing.atLeast(max(1, partOf(p, leastGPUs(p)))) {
		n, request := candidate{r.node, Free}, p.RequestOn(r.node.Node)
		if !n.suffices(p, request, false) || n.newHolders(p, request.MilliGPU, false) > 0 || s.excludesBucket(p, r.node) ||
			(best.Node != nil && !n.betterThan(&best, p)) {
			continue
		}
		reason, err := m.fits(p, r.node, s, false)
		if err != nil {
			return nil, err
		}
		if reason == "" {
			best = n
		}
	}
	return best.Node, nil
}

// Vacated is the capacity that a node would have without its terminating pods and without the pods passed to Leave. It lets a caller
// try out victims without changing the model.
type Vacated struct {
	node     *snapshot.Node
	capacity capacity
}

// Vacated returns the capacity of the node when its terminating pods are gone.
func (n *Node) Vacated() Vacated { return Vacated{n.Node, n.capacity} }

// Leave adds the capacity of a pod that runs on the node.
func (v *Vacated) Leave(p *snapshot.Pod) {
	v.capacity.terminating = v.capacity.terminating.Add(p.Request)
	v.capacity.terminatingPods++
	if len(p.Sharing.Groups) > 0 {
		v.capacity.shared = leaving(v.capacity.shared, p, 1)
	}
}

// Suffices reports whether there is enough capacity for a pod.
func (v *Vacated) Suffices(p *snapshot.Pod) bool {
	return v.capacity.suffices(p, p.RequestOn(v.node), true)
}
