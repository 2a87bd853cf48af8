package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// obstaclesKey has all that the text for a diagnosis depends on.
type obstaclesKey struct {
	obstacles [maxObstacles]placement.Obstacle
	needs     snapshot.Resources // This has the pod's requests for the resources that nodes are short of.
	wording   wording
}

// wording has the words that depend on how many pods there are, and on how many of them fit.
type wording struct {
	needs string        // This is "it needs" or "each needs".
	free  string        // This is the word for capacity that no pod uses.
	fact  plan.FactKind // This says the same as free.
}

// obstacleTexts has the texts of a decision. Thousands of different pods may wait for the same reason.
type obstacleTexts map[obstaclesKey]message.Text

func (t obstacleTexts) of(d *placement.Diagnosis, w wording) message.Text {
	if len(d.Obstacles) > maxObstacles {
		return obstaclesText(d, w)
	}
	key := obstaclesKey{wording: w}
	for k := range d.Obstacles {
		o := &d.Obstacles[k]
		key.obstacles[k] = *o
		if isShortage(o) {
			o.Resource.Set(&key.needs, o.Resource.Of(d.Pod.Request))
		}
	}
	text, known := t[key]
	if !known {
		text = obstaclesText(d, w)
		t[key] = text
	}
	return text
}

// NodesText says how many pods fit the nodes, and what keeps the others from fitting.
func (x *Explainer) NodesText(r *facts.Result) message.Text {
	if r.Nodes.Domain != nil {
		return shortageText(r.Nodes.Domain)
	}
	key := nodesKey{r.Nodes, r.Fit}
	if text, known := x.nodesTexts[key]; known {
		return text
	}
	w, count := wording{needs: "it needs", free: "free", fact: plan.FactFreeOnNode}, fitText(r)
	if r.Fit > 0 { // The pods that fit would use the rest.
		w.free, w.fact = "left", plan.FactLeftOnNode
	}
	if !count.IsZero() && countOf(r.Item.Pods, r.Nodes.Pod.Group) > 1 {
		w.needs = "each needs"
	}
	text := followedBy(count, x.obstacleTexts.of(r.Nodes, w))
	x.nodesTexts[key] = text
	return text
}

// nodesKey is the same for gangs with equal pods, which share one diagnosis.
type nodesKey struct {
	diagnosis *placement.Diagnosis
	fit       int
}

// maxObstacles is how many obstacles a status names. If there are more, most of them are kinds of nodes that were never
// meant for the pod.
const maxObstacles = 4

// obstaclesText names every obstacle and how many nodes it concerns.
func obstaclesText(d *placement.Diagnosis, w wording) message.Text {
	obstacles := slices.DeleteFunc(slices.Clone(d.Obstacles), func(o placement.Obstacle) bool {
		return o.Kind == placement.WithoutGPUs
	})
	switch {
	case len(d.Obstacles) == 0:
		return message.Plain("there are no nodes")
	case len(obstacles) == 0:
		return message.Plain("no node has GPUs")
	case len(d.Obstacles) == 1 && obstacles[0].Kind == placement.Mismatch:
		return message.Plain("all nodes are ruled out: " + ruleText(&obstacles[0]))
	case len(obstacles) == 1:
		return onlyObstacleText(&obstacles[0], d.Pod.Request, w)
	}
	var needs, texts []message.Text
	others := 0
	for k := range obstacles {
		o := &obstacles[k]
		if k >= maxObstacles {
			others += o.Nodes
			continue
		}
		if isShortage(o) {
			need := amountText(plan.FactPodRequest, "", o.Resource, o.Resource.Of(d.Pod.Request))
			if !slices.ContainsFunc(needs, need.Equal) {
				needs = append(needs, need)
			}
		}
		texts = append(texts, obstacleText(o, w.free))
	}
	if others > 0 {
		texts = append(texts, message.Plain("there are other obstacles on "+plan.Count(others, "node")))
	}
	if len(needs) > 0 {
		return message.Format("%s %s, but %s", w.needs, message.Join(" and ", needs...), message.List(texts...))
	}
	return message.List(texts...)
}

func isShortage(o *placement.Obstacle) bool {
	return (o.Kind == placement.Full || o.Kind == placement.TooSmall) && o.Resource != snapshot.NumDimensions
}

// onlyObstacleText describes an obstacle that concerns all nodes.
func onlyObstacleText(o *placement.Obstacle, request snapshot.Resources, w wording) message.Text {
	if !isShortage(o) {
		return obstacleText(o, w.free)
	}
	d, nearest := o.Resource, aside(message.NodeName(o.Nearest))
	need := message.Format("%s %s", w.needs, amountText(plan.FactPodRequest, "", d, d.Of(request)))
	switch {
	case o.Kind == placement.TooSmall:
		return message.Format("%s on one node, but the largest node%s has only %s", need, nearest,
			amountText(plan.FactSizeOfNode, o.Nearest, d, o.Most))
	case o.Most == 0:
		return message.Format("%s, but no node has any %s", need, w.free)
	}
	return message.Format("%s on one node, but the best node%s has only %s %s", need, nearest, amountText(w.fact, o.Nearest, d, o.Most), w.free)
}

// aside puts a name between commas, as in "the best node, gpu-1, has". If the name is hidden, so are the commas.
func aside(name message.Text) message.Text { return message.Format(", %s,", name).Optional() }

// obstacleText describes an obstacle that concerns some of the nodes.
func obstacleText(o *placement.Obstacle, free string) message.Text {
	nodes, have, are := countText(plan.FactBlockedNodes, "", o.Nodes, "node"), "have", "are"
	if o.Nodes == 1 {
		have, are = "has", "is"
	}
	switch {
	case o.Kind == placement.RejectedByKubelet && o.Nodes == 1:
		return message.Format("the kubelet of %s recently rejected a similar pod (%s)", message.Node(o.Nearest), o.Text)
	case o.Kind == placement.RejectedByKubelet:
		return message.Format("the kubelets of %s recently rejected similar pods (%s)", nodes, o.Text)
	case o.Kind == placement.Reserved:
		return message.Format("the free capacity on %s is reserved for %s", nodes, snapshot.Mention(o.Text))
	case o.Kind == placement.Unusable && o.Nodes == 1:
		return message.Format("%s%s cannot be used now (%s)", nodes, aside(message.NodeName(o.Nearest)), ruleText(o))
	case o.Kind == placement.Unusable: // The reason is worded for one node.
		example := message.Node(o.Nearest).Or(message.Plain("one of them"))
		return message.Format("%s cannot be used now (for example, %s: %s)", nodes, example, ruleText(o))
	case !isShortage(o):
		return message.Format("%s %s ruled out (%s)", nodes, are, ruleText(o))
	case o.Kind == placement.TooSmall:
		return message.Format("%s %s at most %s in all", nodes, have, o.Resource.Format(o.Most))
	case o.Most == 0:
		return message.Format("%s %s no %s %s", nodes, have, [...]string{"GPU", "memory", "CPU"}[o.Resource], free)
	}
	return message.Format("%s %s at most %s %s", nodes, have, o.Resource.Format(o.Most), free)
}

// ruleText describes the rule of an obstacle. If it has none, it returns what another component says.
func ruleText(o *placement.Obstacle) string {
	switch r := &o.Rule; r.Kind {
	case placement.OtherInstanceType:
		return "its GPU pods must share an instance type"
	case placement.OtherZone:
		return "its GPU pods must share a zone, and these nodes are outside of " + r.Zone
	case placement.OtherModel:
		return "its other pods have the GPU model " + r.Model
	case placement.Outlasts:
		return outlastsText(r.DrainAt)
	case placement.TooManyPods:
		return "no more pods are accepted"
	case placement.OnlyPartsFree:
		return "the free GPUs are only parts of shared ones"
	case placement.OtherComputeMode:
		return "pods with another compute mode share the GPUs that have room"
	case placement.NoPartFree:
		if r.GPUs == 1 {
			return "no GPU has " + snapshot.FormatMilli(r.Part) + " of it free"
		}
		return fmt.Sprintf("fewer than %d GPUs have %s of each free", r.GPUs, snapshot.FormatMilli(r.Part))
	case placement.SubgroupsConflict:
		return "its subgroups do not fit beside each other"
	case placement.Withheld:
		return "free, but beyond the scaling limits of its queue"
	case placement.Draining:
		return "about to be terminated"
	case placement.OnlySearch:
		return "excluded"
	}
	return o.Text
}

func outlastsText(drainAt time.Time) string {
	return "it is not known to end before the node is drained on " + date(drainAt)
}
