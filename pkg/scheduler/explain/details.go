package explain

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// maxDetails is how many lines the tables of nodes and node groups have at most.
const maxDetails = 20

// detailsOf returns the nodes and node groups that were considered for the pods of a gang that do not fit. It returns nil
// if none were, or if at least maxPlaces gangs of the queue come first. The outcome may belong to an equal gang.
//
// It looks at all nodes, so it is called only when a status has changed.
func (x *Explainer) detailsOf(o *facts.Outcome, g *gang.Info) *plan.Details {
	r := &o.Result
	if r.Reason == plan.Running && o.Next != nil {
		r = o.Next
	}
	if r.Nodes == nil || r.Item == nil || r.Holds ||
		(r == &o.Result && r.WaitsForCapacity() && x.placeOf(g) > maxPlaces) {
		return nil
	}
	pod := r.Nodes.Pod
	sets, err := x.Nodes.Survey(pod, placement.Search{Gang: r.Item.Gang})
	if err != nil { // The next decision gets the same error, and reports it in the status.
		return nil
	}
	details := &plan.Details{At: x.Snapshot.Now, Request: pod.Request.String(), Nodes: nodeLines(sets)}
	if r.Unavailable != nil {
		refusals := x.refusals(r, nil)
		for k := range refusals[:min(len(refusals), maxDetails)] {
			details.NodeGroups = append(details.NodeGroups, nodeGroupLine(&refusals[k]))
		}
	}
	return details
}

func nodeLines(sets []placement.NodeSet) (lines []plan.NodeLine) {
	others := 0
	for k := range sets {
		s := &sets[k]
		if k >= maxDetails {
			others += s.Nodes
			continue
		}
		lines = append(lines, plan.NodeLine{
			Count:    s.Nodes,
			Example:  message.NodeName(s.Nearest).Optional(),
			FreeGPUs: snapshot.FormatMilli(s.FreeGPUs),
			GPUs:     snapshot.FormatMilli(s.GPUs),
			Obstacle: nodeObstacleText(s),
		})
	}
	if others > 0 {
		lines = append(lines, plan.NodeLine{Count: others, Obstacle: message.Plain("other reasons")})
	}
	return lines
}

// nodeObstacleText says what keeps a pod off some nodes. It leaves out their GPUs, which the table has in other columns.
func nodeObstacleText(s *placement.NodeSet) message.Text {
	switch {
	case s.Fits:
		return message.Plain("none")
	case s.Kind == placement.WithoutGPUs:
		return message.Plain("no GPUs")
	case s.Kind == placement.Full && s.Resource == snapshot.GPU:
		return message.Plain("GPUs are in use")
	case s.Kind == placement.Full && s.Resource != snapshot.NumDimensions:
		return message.Format("at most %s free", s.Resource.Format(s.Most))
	case s.Kind == placement.TooSmall:
		return message.Format("too small: at most %s in all", s.Resource.Format(s.Most))
	case s.Kind == placement.Reserved:
		return message.Format("reserved for %s", snapshot.Mention(s.Text))
	case s.Kind == placement.RejectedByKubelet:
		return message.Plain("the kubelet recently rejected a similar pod: " + s.Text)
	}
	return message.Plain(ruleText(&s.Obstacle))
}

func nodeGroupLine(r *scaling.Refusal) plan.NodeGroupLine {
	line := plan.NodeGroupLine{Name: r.Offer.Group.Name, Price: r.Offer.Group.Price.String(), Obstacle: refusalText(r)}
	if t := r.Offer.Template; t != nil {
		line.GPUs = snapshot.FormatMilli(t.Allocatable.MilliGPU)
	}
	return line
}
