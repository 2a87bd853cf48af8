package explain

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// modelText names the GPU models that some pods wait for. It is empty if they accept all that there are, or wait for a limit of their queue,
// which names its model if it has one.
func (x *Explainer) modelText(r *facts.Result) message.Text {
	if r.Holds || r.Item == nil || len(x.Nodes.GPUModels) < 2 || r.Limit != nil {
		return message.Text{}
	}
	pod := r.Item.Pods[0]
	switch {
	case r.Unavailable != nil:
		pod = r.Unavailable.Pod
	case r.Nodes != nil:
		pod = r.Nodes.Pod
	}
	if pod.Request.MilliGPU == 0 {
		return message.Text{}
	}
	models := x.Nodes.ModelsFor(r.Item.Gang.Gang, pod)
	if len(models) == 0 || len(models) == len(x.Nodes.GPUModels) || slices.Contains(models, "") {
		return message.Text{}
	}
	return message.Format("It can use only the GPU model %s", strings.Join(models, " or "))
}

// largestUsersOf returns the gangs that use most of a limit, the largest first.
func (x *Explainer) largestUsersOf(l *queue.Exceeded) []user {
	if l.Model == "" {
		return x.usersOf(l.Queue)[l.Resource]
	}
	var users largestUsers
	for _, q := range l.Queue.WithDescendants() {
		for g := range q.Gangs {
			users.add(g, snapshot.Resources{MilliGPU: x.useOfLimit(l, g)})
		}
	}
	return users[snapshot.GPU]
}

// useOfLimit is like usedBy for what a limit restricts.
func (x *Explainer) useOfLimit(l *queue.Exceeded, g *gang.Info) (used int64) {
	if l.Model == "" {
		return l.Resource.Of(x.usedBy(g))
	}
	for _, p := range g.Running {
		if snapshot.IsModel(p.GPUModel, l.Model) && !x.Victims.IsEvicted(p) {
			used += p.Request.MilliGPU
		}
	}
	for _, c := range x.Nodes.PlacedSince(0, g.ID) {
		if snapshot.IsModel(c.Node.GPUModel, l.Model) {
			used += c.Pod.RequestOn(c.Node).MilliGPU
		}
	}
	return used
}
