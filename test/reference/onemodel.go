package reference

import (
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate"
)

// This file checks that the minimum of a role gets one GPU model, and keeps it.

func (g *gang) isService() bool { return g.isRayService() || g.isReplica() }

// needsEveryWorker reports whether a gang certainly does not survive the loss of a pod of its minimum.
func (g *gang) needsEveryWorker() bool {
	return !g.isService() && (g.isFragile || !strings.HasPrefix(g.kind, "Ray"))
}

// hasOneModel reports whether some running pods of a role make up its minimum with one model, or can still do so. An unknown model may be any.
func (r *role) hasOneModel(pods []*pod) bool {
	models := without(modelsOf(pods), []string{""})
	return len(models) < 2 || slices.ContainsFunc(models, func(model string) bool {
		return len(only(pods, func(p *pod) bool { return p.node.model() == model || p.node.model() == "" })) >= r.startsWith()
	})
}

// mixesModels reports whether some starting pods of a gang leave a role without one model for its minimum.
func (g *gang) mixesModels(starting placement, staying []*pod) bool {
	all := slices.Concat(staying, starting.asRunning())
	return slices.ContainsFunc(g.roles, func(r *role) bool { return !r.hasOneModel(ofRoles(all, []*role{r})) })
}

// changesModel reports whether a placement completes a minimum with another model than the pods that stay have. Only some programs permit
// that, so the reference never demands it.
func changesModel(starting placement, staying []*pod) bool {
	return slices.ContainsFunc(starting, func(a assignment) bool {
		if a.pod.needs.gpu == 0 || a.node.model() == "" {
			return false
		}
		others := ofRoles(staying, []*role{a.pod.role})
		models := modelsOf(others)
		return len(others) < a.pod.role.startsWith() && len(models) == 1 && models[0] != "" && models[0] != a.node.model()
	})
}

// checkOneModel judges the binds for a gang, and remembers the models of its roles.
func (d *decision) checkOneModel(g *gang) {
	bound := placement(only(d.bound, func(a assignment) bool { return a.node != nil && a.pod.role.gang == g }))
	for _, r := range g.roles {
		staying := without(r.running, d.leaving)
		after := slices.Concat(staying, ofRoles(bound.asRunning(), []*role{r}))
		if len(staying) > 0 && d.history.hadOneModel[r.key()] && g.needsEveryWorker() && !r.hasOneModel(after) && !d.mayMixInTheEnd(g, bound) {
			d.violated(Permitted, "the replacement of a lost worker has another model", "%s beside %s", bound, podNames(staying))
		}
		if models := modelsOf(after); len(staying) == 0 || len(after) >= r.minimum {
			d.history.hadOneModel[r.key()] = len(after) >= r.minimum && len(models) == 1 && models[0] != ""
		}
	}
	isFreeToChoose := !d.mayHaveClaim(g) && !d.othersWait(g) && len(d.leaving) == 0
	if !g.isService() && isFreeToChoose && g.mixesModels(bound, nil) {
		d.checkHadToMix(g, bound)
	}
}

// mayMixInTheEnd reports whether a gang that a restart may fail has waited half an hour for its replacements.
func (d *decision) mayMixInTheEnd(g *gang, bound placement) bool {
	hasWaited := func(a assignment) bool {
		return a.pod.object != nil && d.world.Now.Sub(a.pod.object.CreationTimestamp.Time) >= 30*time.Minute
	}
	return (!strings.HasPrefix(g.kind, "Ray") || !g.comesBack()) && slices.ContainsFunc(bound, hasWaited)
}

// checkHadToMix reports a violation if a new gang could have one model for each role, on free or on new nodes.
func (d *decision) checkHadToMix(g *gang, bound placement) {
	q := d.demand(g, g.missing(), slices.Concat(d.running, d.terminatingPods, placement(without(d.bound, bound)).asRunning()))
	q.allows = func(p *pod, n *node) bool { return !n.booting && d.isAsGoodAsNew(n, p) && !d.hasRefusedBind(n) }
	q.accepts = func(p placement) bool {
		return !g.mixesModels(p, nil) && d.areOnOffer(groupsOf(p.newNodes()), purchase{gangs: []*gang{g}})
	}
	unchanged := *d.cluster
	unchanged.keepsAllNodes = true
	if p, ok := unchanged.place(q); ok {
		d.violated(Permitted, "a minimum mixes models although it could have one", "%s instead of %s", bound, p)
	}
}

// checkBuysOneModel reports a violation if the minimum of a gang with one kind of GPU pods buys several models, although one would do.
func (d *decision) checkBuysOneModel(g *gang) {
	bought := d.purchaseFor(g)
	models := map[string]bool{}
	for _, group := range only(bought.nodes, func(g *simulate.Group) bool { return g.Shape.GPUs > 0 }) {
		models[group.Shape.GPUModel] = true
	}
	withGPUs := only(g.roles, func(r *role) bool { return sum(slices.Concat(r.pending, r.absent)).gpu > 0 })
	if len(models) < 2 || len(bought.gangs) > 1 || len(withGPUs) > 1 || g.isService() || len(g.wanted()) > len(g.missing()) {
		return
	}
	if p, ok := d.otherPurchase(bought, func([]*simulate.Group) bool { return true }); ok {
		d.violated(Permitted, "a minimum buys several models although it could have one", "%s: %s", g, p)
	}
}

func groupsOf(nodes []*node) (groups []*simulate.Group) {
	for _, n := range nodes {
		groups = append(groups, n.group)
	}
	return groups
}
