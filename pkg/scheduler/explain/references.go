package explain

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// name returns the name of a workload for a text, and adds it to the references of the status that is being written.
func (x *Explainer) name(g *gang.Info) string { return x.refer(g.Ref().String()) }

// refer is like name, for a workload that the facts know only by its name.
func (x *Explainer) refer(workload string) string {
	if workload != "" {
		x.named.Workloads = append(x.named.Workloads, workload)
	}
	return workload
}

// queueName is name for a queue.
func (x *Explainer) queueName(name string) string {
	x.named.Queues = append(x.named.Queues, name)
	return "queue " + name
}

// references returns what the last status refers to.
func (x *Explainer) references() *plan.References {
	if len(x.named.Workloads)+len(x.named.Queues) == 0 {
		return nil
	}
	return &plan.References{Workloads: slices.Clip(x.named.Workloads), Queues: slices.Clip(x.named.Queues)}
}
