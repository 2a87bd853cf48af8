package cluster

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
	group       string // its ID, see snapshot.Pod.GPUGroups
	used        int64  // thousandths
	terminating int64  // part of used, by terminating pods
	sharesSMs   bool   // the compute mode of all its pods
}

// usedAt returns how many thousandths are used; soon: when the terminating pods are gone.
func (g sharedGPU) usedAt(soon bool) int64 {
	if soon {
		return g.used - g.terminating
	}
	return g.used
}

// withPod returns a copy of a list in which a pod uses some of the GPUs, or no longer does for sign -1. request is what
// it uses on the node.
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

// leaving returns a copy of a list in which a pod that uses some of the GPUs is evicted, or no longer is for sign -1.
func leaving(list []sharedGPU, p *snapshot.Pod, sign int) []sharedGPU {
	list = slices.Clone(list)
	for k := range list {
		if slices.Contains(p.Sharing.Groups, list[k].group) {
			list[k].terminating += int64(sign) * partOf(p, p.Request.MilliGPU)
		}
	}
	return list
}

// partOf returns how many thousandths of each of its shared GPUs a pod uses, if it uses so much in all.
func partOf(p *snapshot.Pod, milliGPU int64) int64 { return milliGPU / int64(p.Sharing.Count) }

// leastGPUs returns how many thousandths of GPUs a pod uses at least, on any node.
func leastGPUs(p *snapshot.Pod) int64 {
	if p.Sharing.Memory > 0 {
		return 1
	}
	return p.Request.MilliGPU
}

// largestPart returns the most thousandths that are free of one shared GPU.
func (c *capacity) largestPart() (part int64) {
	for _, g := range c.shared {
		part = max(part, 1000-g.used)
	}
	return part
}

// wholeGPUs returns how many thousandths of GPUs are free that no pods share.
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

// startedGPUs returns the groups of GPUs that are shared already and of which enough is free for a pod, the fullest
// first. They have its compute mode. milliGPU is what it uses on the node.
func (c *capacity) startedGPUs(p *snapshot.Pod, milliGPU int64, soon bool) (groups []string) {
	var fitting []sharedGPU
	part := partOf(p, milliGPU)
	for _, g := range c.shared {
		// A GPU that all of its pods leave may have been vacated for a pod that needs the whole of it.
		if g.usedAt(true) > 0 && g.usedAt(soon)+part <= 1000 && g.sharesSMs == p.Sharing.SharesSMs {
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

// hasGPUs reports whether the free GPUs are of use for a pod that requests no more than their sum: whole ones, or
// enough of single ones.
func (c *capacity) hasGPUs(p *snapshot.Pod, milliGPU int64, soon bool) bool {
	if p.Sharing.Count == 0 {
		return milliGPU == 0 || milliGPU <= c.wholeGPUs(soon)
	}
	missing := c.newHolders(p, milliGPU, soon)
	return missing == 0 || int64(missing)*1000 <= c.wholeGPUs(soon)
}

// newHolders returns how many more GPUs are shared if a pod runs on the node. For each, a pod of capmgr runs there too.
func (c *capacity) newHolders(p *snapshot.Pod, milliGPU int64, soon bool) int {
	if p.Sharing.Count == 0 {
		return 0
	}
	return max(0, p.Sharing.Count-len(c.startedGPUs(p, milliGPU, soon)))
}

// chooseGPUs returns the groups of the shared GPUs that a pod gets on a node: GPUs that are shared already, then
// others.
func (m *Model) chooseGPUs(p *snapshot.Pod, n *Node, milliGPU int64) []string {
	groups := n.startedGPUs(p, milliGPU, !n.hasGPUs(p, milliGPU, false))
	groups = groups[:min(len(groups), p.Sharing.Count)]
	for k := 0; len(groups) < p.Sharing.Count; k++ {
		id := fmt.Sprintf("%s\n%s\n%d", n.Name, p.UID, k)
		if !p.Exists() {
			// An existing pod may join this GPU. Its holder then outlives the decision, and is of one node only.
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

// gpuShortage returns why the free GPUs of a node are of no use for a pod, although they are as many as it requests.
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

// findSharing returns the best node on which a pod can use GPUs that others share already, so that whole GPUs stay
// free; nil if there is none.
func (m *Model) findSharing(p *snapshot.Pod, s *Search) (*Node, error) {
	var best candidate
	for r := range m.sharing.atLeast(max(1, partOf(p, leastGPUs(p)))) {
		n, request := candidate{r.node, Free}, p.RequestOn(r.node.Node)
		if !n.suffices(p, request, false) || n.newHolders(p, request.MilliGPU, false) > 0 || s.excludesBucket(p, r.node) ||
			best.Node != nil && !n.betterThan(&best, p) {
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

// Vacated is the capacity of a node when its terminating pods are gone, and others that leave.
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
