package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// unavailableText says why no nodes are bought, and what keeps the other node groups from helping.
func (x *Explainer) unavailableText(r *facts.Result) string {
	u := r.Unavailable
	switch {
	case u.Limit != nil && (u.Limit.Kind == scaling.MaxNodesOfGroup || u.Limit.Kind == scaling.MaxNodesOfQueue):
		// others may help
		return joinTexts(fitText(r), purchaseLimitText(u.Limit, x.purchaseUsersText(u.Limit)),
			refusalsText(x.refusals(r, u.Limit.Group)))
	case u.Limit != nil && u.Limit.Kind == scaling.NotConfigured && r.Nodes != nil:
		// existing nodes are all that there is
		return joinTexts(x.NodesText(r), purchaseLimitText(u.Limit, x.purchaseUsersText(u.Limit)))
	case u.Limit != nil:
		return joinTexts(fitText(r), purchaseLimitText(u.Limit, x.purchaseUsersText(u.Limit)))
	case u.Offer != nil:
		return joinTexts(fitText(r), refusalsText(x.refusals(r, nil)))
	case u.Rejected != nil:
		return fmt.Sprintf("kubelets of node group %s rejected similar pods (%s)",
			u.Rejected.Group.Name, u.Rejected.Group.RejectionOf(u.Pod.Class).Reason)
	case u.Failed != nil && u.Failed.TimedOut:
		return "purchased nodes did not become ready in time"
	case u.Failed != nil:
		return "purchased nodes did not fit: " + x.NodesText(r)
	case u.Zone != nil:
		return fmt.Sprintf("its GPU pods must share a zone; node group %s would fit, but is in zone %s",
			u.Zone.Group.Name, u.Zone.Group.Zone)
	case u.Ambiguous[0] != "":
		return fmt.Sprintf("its pods fit the node groups %s and %s, "+
			"and the autoscalers of both could add nodes for them", u.Ambiguous[0], u.Ambiguous[1])
	}
	return x.noGroupFitsText(r)
}

// joinTexts joins the texts that are not empty.
func joinTexts(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "; ")
}

// noGroupFitsText says why the nodes of no node group fit.
func (x *Explainer) noGroupFitsText(r *facts.Result) string {
	one, refusals := "pod", x.refusals(r, nil)
	if r.Item != nil {
		one, _ = nounOf(r.Item.Gang.Gang, r.Unavailable.Pod.Group)
	}
	if len(refusals) == 0 ||
		slices.ContainsFunc(refusals, func(f scaling.Refusal) bool { return f.Resource != snapshot.NumDimensions }) {
		one += fmt.Sprintf(" (%s)", r.Unavailable.Pod.Request)
	}
	return joinTexts(fmt.Sprintf("a %s fits no node group of its queue", one), refusalsText(refusals))
}

// refusals returns why each node group but one, which may be nil, provides no nodes for the pods that do not fit.
func (x *Explainer) refusals(r *facts.Result, except *snapshot.NodeGroup) []scaling.Refusal {
	if r.Item == nil || x.Outcomes[r.Item.Gang] == nil || x.Outcomes[r.Item.Gang].Purchase == nil {
		if u := r.Unavailable; u.Offer != nil && (except == nil || u.Offer.Group.Name != except.Name) {
			return []scaling.Refusal{{Offer: u.Offer, Resource: snapshot.NumDimensions}}
		}
		return nil
	}
	pods := slices.DeleteFunc(slices.Clone(r.Item.Pods[r.Fit:]), func(p *snapshot.Pod) bool {
		return p.Class != r.Unavailable.Pod.Class
	})
	if len(pods) == 0 {
		pods = []*snapshot.Pod{r.Unavailable.Pod}
	}
	return x.Outcomes[r.Item.Gang].Purchase.Refusals(pods, except)
}

// maxRefusals is how many reasons a status names why node groups do not help.
const maxRefusals = 3

// refusalsText lists the reasons of node groups, the most common reason first: "node groups g5 (1 GPU), g6
// (4 GPUs): taint a is not tolerated".
func refusalsText(refusals []scaling.Refusal) string {
	var reasons []string
	groups := map[string][]string{}
	for _, r := range refusals {
		text := refusalText(&r)
		if groups[text] == nil {
			reasons = append(reasons, text)
		}
		name := r.Offer.Group.Name
		if t := r.Offer.Template; t != nil && t.Allocatable.MilliGPU > 0 && r.Resource != snapshot.GPU {
			name += fmt.Sprintf(" (%s)", snapshot.GPU.Format(t.Allocatable.MilliGPU))
		}
		groups[text] = slices.Compact(append(groups[text], name)) // a group has an offer for each zone
	}
	slices.SortStableFunc(reasons, func(a, b string) int { return cmp.Compare(len(groups[b]), len(groups[a])) })
	for k, text := range reasons {
		names := "node group " + groups[text][0]
		if len(groups[text]) > 1 {
			names = "node groups " + strings.Join(groups[text], ", ")
		}
		reasons[k] = names + ": " + text
	}
	if more := len(reasons) - maxRefusals; more > 0 {
		reasons = append(reasons[:maxRefusals], plan.Count(more, "more reason"))
	}
	return strings.Join(reasons, "; ")
}

func refusalText(r *scaling.Refusal) string {
	switch {
	case r.Resource == snapshot.GPU && r.Offer.Template.Allocatable.MilliGPU == 0:
		return "no GPUs"
	case r.Resource != snapshot.NumDimensions:
		return fmt.Sprintf("only %s per node", r.Resource.Format(r.Resource.Of(r.Offer.Template.Free())))
	case r.Mismatch != "":
		return r.Mismatch
	case r.Outlasts:
		return outlastsText(r.Offer.Template.DrainAt)
	case r.Offer.Unavailable != scaling.Available:
		return Unavailability(r.Offer)
	case r.WastesGPUs:
		return "not bought for pods without GPUs"
	case r.Limit.Kind == scaling.MaxNodesOfGroup, r.Limit.Kind == scaling.MaxNodesOfQueue:
		return fmt.Sprintf("%d of at most %s", r.Limit.Used, plan.Count(int(r.Limit.Allowed), "node"))
	case r.Limit.Kind == scaling.NotConfigured:
		return "the queue is not configured to buy nodes"
	case r.Limit.Kind == scaling.MaxHourlyCost:
		return fmt.Sprintf("%s/h per node exceeds the limit on cost", r.Limit.Group.Price)
	}
	return "limited by " + Setting(r.Limit)
}
