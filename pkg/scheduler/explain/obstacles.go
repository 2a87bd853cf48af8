package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// obstaclesKey has all that the text for a diagnosis depends on.
type obstaclesKey struct {
	obstacles [maxObstacles]cluster.Obstacle
	needs     snapshot.Resources // that nodes are short of
	free      string
}

// obstacleTexts has the texts of a decision. Thousands of different pods may wait for the same reason.
type obstacleTexts map[obstaclesKey]string

func (t obstacleTexts) of(d *cluster.Diagnosis, free string) string {
	if len(d.Obstacles) > maxObstacles {
		return obstaclesText(d, free)
	}
	key := obstaclesKey{free: free}
	for k := range d.Obstacles {
		o := &d.Obstacles[k]
		key.obstacles[k] = *o
		if isShortage(o) {
			o.Resource.Set(&key.needs, o.Resource.Of(d.Pod.Request))
		}
	}
	text, known := t[key]
	if !known {
		text = obstaclesText(d, free)
		t[key] = text
	}
	return text
}

// NodesText says how many pods fit the nodes, and what keeps the others from fitting.
func (x *Explainer) NodesText(r *facts.Result) string {
	if r.Nodes.Domain != nil {
		return shortageText(r.Nodes.Domain)
	}
	for k := range r.Nodes.Obstacles {
		if o := &r.Nodes.Obstacles[k]; o.Kind == cluster.Reserved {
			x.refer(o.Text)
		}
	}
	key := nodesKey{r.Nodes, r.Fit}
	if text, known := x.nodesTexts[key]; known {
		return text
	}
	free := "free"
	if r.Fit > 0 { // the pods that fit would use the rest
		free = "left"
	}
	text := x.obstacleTexts.of(r.Nodes, free)
	if count := fitText(r); count != "" {
		if strings.HasPrefix(text, "needs ") && countOf(r.Item.Pods, r.Nodes.Pod.Group) > 1 {
			text = "each " + text
		}
		text = count + ": " + text
	}
	x.nodesTexts[key] = text
	return text
}

// nodesKey is the same for gangs with equal pods, which share one diagnosis.
type nodesKey struct {
	diagnosis *cluster.Diagnosis
	fit       int
}

// maxObstacles is how many obstacles a status names. More are a sign of as many kinds of nodes that are not meant for
// the pod.
const maxObstacles = 4

// obstaclesText names every obstacle and how many nodes it concerns. free is the word for capacity that no pod uses.
func obstaclesText(d *cluster.Diagnosis, free string) string {
	obstacles := slices.DeleteFunc(slices.Clone(d.Obstacles), func(o cluster.Obstacle) bool {
		return o.Kind == cluster.WithoutGPUs
	})
	switch {
	case len(d.Obstacles) == 0:
		return "there are no nodes"
	case len(obstacles) == 0:
		return "no node has GPUs"
	case len(d.Obstacles) == 1 && obstacles[0].Kind == cluster.Mismatch:
		return ruleText(&obstacles[0]) + " (all nodes)"
	case len(obstacles) == 1:
		return onlyObstacleText(&obstacles[0], d.Pod.Request, free)
	}
	var needs, texts []string
	others := 0
	for k := range obstacles {
		o := &obstacles[k]
		if k >= maxObstacles {
			others += o.Nodes
			continue
		}
		if isShortage(o) {
			if need := o.Resource.Format(o.Resource.Of(d.Pod.Request)); !slices.Contains(needs, need) {
				needs = append(needs, need)
			}
		}
		texts = append(texts, obstacleText(o, free))
	}
	if others > 0 {
		texts = append(texts, plan.Count(others, "more node")+" for other reasons")
	}
	if len(needs) > 0 {
		texts = slices.Insert(texts, 0, "needs "+strings.Join(needs, " and "))
	}
	return strings.Join(texts, "; ")
}

func isShortage(o *cluster.Obstacle) bool {
	return (o.Kind == cluster.Full || o.Kind == cluster.TooSmall) && o.Resource != snapshot.NumDimensions
}

// onlyObstacleText describes an obstacle that concerns all nodes.
func onlyObstacleText(o *cluster.Obstacle, request snapshot.Resources, free string) string {
	if !isShortage(o) {
		return obstacleText(o, free)
	}
	d := o.Resource
	need := "needs " + d.Format(d.Of(request))
	switch {
	case o.Kind == cluster.TooSmall:
		return fmt.Sprintf("%s on one node; the largest, %s, has %s", need, o.Nearest, d.Format(o.Most))
	case o.Most == 0:
		return fmt.Sprintf("%s; no node has any %s", need, free)
	}
	return fmt.Sprintf("%s on one node; the best, %s, has %s %s", need, o.Nearest, d.Format(o.Most), free)
}

// obstacleText describes an obstacle that concerns some of the nodes.
func obstacleText(o *cluster.Obstacle, free string) string {
	nodes, have := plan.Count(o.Nodes, "node"), "have"
	if o.Nodes == 1 {
		have = "has"
	}
	switch {
	case o.Kind == cluster.RejectedByKubelet && o.Nodes == 1:
		return fmt.Sprintf("node %s has capacity, but its kubelet recently rejected a similar pod (%s)",
			o.Nearest, o.Text)
	case o.Kind == cluster.RejectedByKubelet:
		return fmt.Sprintf("%s have capacity, but their kubelets recently rejected similar pods (%s)", nodes, o.Text)
	case o.Kind == cluster.Reserved:
		return fmt.Sprintf("free capacity on %s is reserved for %s", nodes, o.Text)
	case o.Kind == cluster.Unusable:
		return fmt.Sprintf("%s cannot be used now: %s", nodes, ruleText(o))
	case !isShortage(o):
		return fmt.Sprintf("%s (%s)", ruleText(o), nodes)
	case o.Kind == cluster.TooSmall:
		return fmt.Sprintf("%s %s at most %s in all", nodes, have, o.Resource.Format(o.Most))
	case o.Most == 0:
		return fmt.Sprintf("%s %s no %s %s", nodes, have, [...]string{"GPU", "memory", "CPU"}[o.Resource], free)
	}
	return fmt.Sprintf("%s %s at most %s %s", nodes, have, o.Resource.Format(o.Most), free)
}

// ruleText describes the rule of an obstacle. If it has none, it returns what another component says.
func ruleText(o *cluster.Obstacle) string {
	switch r := &o.Rule; r.Kind {
	case cluster.OtherInstanceType:
		return "its GPU pods must share an instance type"
	case cluster.OtherZone:
		return "the gang's GPU pods run in zone " + r.Zone
	case cluster.Outlasts:
		return outlastsText(r.DrainAt)
	case cluster.TooManyPods:
		return "no more pods are accepted"
	case cluster.OnlyPartsFree:
		return "the free GPUs are only parts of shared ones"
	case cluster.OtherComputeMode:
		return "pods with another compute mode share the GPUs that have room"
	case cluster.NoPartFree:
		if r.GPUs == 1 {
			return "no GPU has " + snapshot.FormatMilli(r.Part) + " of it free"
		}
		return fmt.Sprintf("fewer than %d GPUs have %s of each free", r.GPUs, snapshot.FormatMilli(r.Part))
	case cluster.SubgroupsConflict:
		return "its subgroups do not fit beside each other"
	case cluster.Draining:
		return "about to be terminated"
	case cluster.OnlySearch:
		return "excluded"
	}
	return o.Text
}

func outlastsText(drainAt time.Time) string {
	return "it is not known to end before the node is drained on " + date(drainAt)
}
