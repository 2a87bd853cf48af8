package execute

import "strings"

// logLosses writes one line for each time that a workload has lost running pods.
func (e *Executor) logLosses() {
	for _, l := range e.cache.TakeNewLosses() {
		e.log.Info("Workload has lost pods", "workload", l.Workload.String(), "pods", l.Pods, "nodes", strings.Join(l.Nodes, ","),
			"keepsPlace", l.KeepsPlace)
	}
}
