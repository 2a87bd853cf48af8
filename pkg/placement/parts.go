package placement

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// part is a set of pods that are placed in one go. It is either a subgroup with a constraint or the pods of one role.
type part struct {
	demand
	// wasRefused is true if a filter refused a node with enough capacity while the part was last placed.
	wasRefused bool
	// hadConflict is true if the filters might have accepted such a node beside other pods.
	hadConflict bool
}

// split divides the pods of a constraint into the parts directly below that constraint. A nil parent stands for the whole gang.
// Subgroups come first, in order of decreasing size, because they have the least freedom. The other pods keep their order. The pods of
// a role may differ in their volumes or labels, but only a thorough search puts them into separate parts.
func (p *placer) split(pods []*snapshot.Pod, parent *snapshot.TopologyConstraint) []*part {
	type key struct {
		constraint  *snapshot.TopologyConstraint
		role, class string
		request     snapshot.Resources
		pod         *snapshot.Pod
	}
	keyOf := func(pod *snapshot.Pod) key {
		c := pod.Topology
		if c == parent || c == nil || p.search.AnyDomain {
			k := key{role: pod.Group, request: pod.Request}
			if p.search.isThorough {
				k.class = pod.Class
			}
			return k
		}
		for c.Parent != parent {
			c = c.Parent
		}
		if p.search.isThorough && isSpread(pod) { // The skew may stay within its limit only if the subgroups take turns.
			return key{constraint: c, pod: pod}
		}
		return key{constraint: c}
	}
	var subgroups, roles []*part
	byKey := map[key]*part{}
	for len(pods) > 0 {
		k, n := keyOf(pods[0]), 1
		for n < len(pods) && keyOf(pods[n]) == k {
			n++
		}
		if t := byKey[k]; t != nil {
			t.pods = append(t.pods, pods[:n]...)
		} else if byKey[k] = (&part{demand: demand{k.constraint, pods[:n:n]}}); k.constraint != nil {
			subgroups = append(subgroups, byKey[k])
		} else {
			roles = append(roles, byKey[k])
		}
		pods = pods[n:]
	}
	slices.SortStableFunc(subgroups, func(a, b *part) int { return gang.Sum(b.pods).Compare(gang.Sum(a.pods)) })
	return append(subgroups, roles...)
}

// lacksOnlyRoom reports whether a part that has failed would also fail in any other order. That is the case if the gang's other pods
// can only take capacity away from it, and can never help it to fit.
func (t *part) lacksOnlyRoom() bool {
	if t.wasRefused && t.constraint == nil && !allAlike(t.pods) {
		return false
	}
	return !t.hadConflict
}

// equals reports whether two parts have the same number of pods and all of these pods are alike. The order of two such parts makes no
// difference.
func (t *part) equals(o *part) bool {
	return len(t.pods) == len(o.pods) && allAlike(slices.Concat(t.pods, o.pods))
}

// mayInterleave reports whether there are at least two roles with several pods each.
func mayInterleave(parts []*part) bool {
	roles := 0
	for _, t := range parts {
		if t.constraint == nil && len(t.pods) > 1 {
			roles++
		}
	}
	return roles > 1
}

// interleaved merges the roles into one part and spreads the pods of each role evenly over it, so that any stretch of the part has
// about the same mix of roles as the whole.
func interleaved(parts []*part) (merged []*part) {
	mixed, position := &part{}, map[*snapshot.Pod]float64{}
	for _, t := range parts {
		if t.constraint != nil {
			merged = append(merged, t)
			continue
		}
		mixed.pods = append(mixed.pods, t.pods...)
		for k, p := range t.pods {
			position[p] = float64(k) / float64(len(t.pods))
		}
	}
	slices.SortStableFunc(mixed.pods, func(a, b *snapshot.Pod) int { return cmp.Compare(position[a], position[b]) })
	return append(merged, mixed)
}

// without returns all parts except the one at index k.
func without(parts []*part, k int) []*part {
	if k == 0 {
		return parts[1:]
	}
	return slices.Concat(parts[:k], parts[k+1:])
}

// isLike reports whether two pods of a gang fit the same nodes. Roles may differ in nothing but their labels, which are not part of the
// class, and which the anti-affinity of other pods may select.
func isLike(a, b *snapshot.Pod) bool {
	return a.Class == b.Class && a.Request == b.Request && a.Group == b.Group
}

func allAlike(pods []*snapshot.Pod) bool {
	return !slices.ContainsFunc(pods, func(p *snapshot.Pod) bool { return !isLike(p, pods[0]) })
}
