package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file has what `capmgr status` and `capmgr explain` say about GPU models.

// hasSeveralModels reports whether the model of a running workload is worth a column.
func (s screen) hasSeveralModels() bool {
	var names []string
	for _, w := range s.Running {
		names = append(names, w.GPUModels...)
	}
	for _, g := range s.NodeGroups {
		names = append(names, g.GPUModel)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	return len(slices.Compact(names)) > 1
}

// printModels prints who uses the models that queues name.
func (s screen) printModels() {
	rows := overview.ModelRows(s.Queues)
	if len(rows) == 0 {
		return
	}
	const format = "%-12s %-24s %5s %5s %5s  %s"
	shown := s.shown(len(rows), maxShownQueues)
	fmt.Fprintln(s, strings.TrimRight(fmt.Sprintf("\n"+format, "GPU MODEL", "QUEUE", "USED", "QUOTA", "LIMIT", ""), " "))
	for _, r := range rows[:shown] {
		fmt.Fprintln(s, strings.TrimRight(fmt.Sprintf(format, printableName(r.Model), cut(printableName(r.Queue), 24),
			snapshot.FormatMilli(r.Used), amountText(r.Quota), amountText(r.Limit), r.Remark()), " "))
	}
	if more := len(rows) - shown; more > 0 {
		fmt.Fprintln(s, moreRows(more, "row"))
	}
}

// modelUses returns what a queue uses of each named model. It returns nil if the manager cannot be reached, or hides the queue.
func (t *leaderTransport) modelUses(ctx context.Context, name string) []overview.ModelUse {
	ctx, cancel := context.WithTimeout(ctx, fullerStatusTimeout)
	defer cancel()
	o := &overview.Overview{}
	if t.ask(ctx, http.MethodGet, overviewURL(false), nil, o) != nil {
		return nil
	}
	if k := slices.IndexFunc(o.Queues, func(q overview.Queue) bool { return q.Name == name }); k >= 0 {
		return o.Queues[k].GPUModels
	}
	return nil
}

// mayNameModels reports whether a queue names a GPU model, or whether that is unknown because the queues could not be listed.
func mayNameModels(listed map[string]*queuev2.Queue) bool {
	for _, q := range listed {
		if q.Annotations[v1alpha1.GPUModelsAnnotation] != "" {
			return true
		}
	}
	return listed == nil
}

// addGPUModels adds the quotas and limits in the annotation of a Queue.
func (e *queueExplanation) addGPUModels(q *queuev2.Queue) {
	text, annotated := q.Annotations[v1alpha1.GPUModelsAnnotation]
	if !annotated {
		return
	}
	place := "annotation " + v1alpha1.GPUModelsAnnotation + " of queue " + q.Name
	quotas, err := models.ParseQuotas(text)
	if err != nil {
		e.Notes = append(e.Notes, fmt.Sprintf("The %s is invalid, so its quotas and limits do not all apply: %v", place, err))
	}
	for _, m := range quotas {
		if m.Quota != nil && *m.Quota != snapshot.Unlimited {
			addLimit(e, m.Model+".quota", new(snapshot.FormatMilli(*m.Quota)), place)
		}
		if m.Limit != snapshot.Unlimited {
			addLimit(e, m.Model+".limit", new(snapshot.FormatMilli(m.Limit)), place)
		}
	}
}

func modelUseText(u overview.ModelUse) string {
	text := fmt.Sprintf("%s: %s in use", printableName(u.Model), snapshot.FormatMilli(u.Used))
	if u.Quota != snapshot.Unlimited {
		text += ", " + snapshot.FormatMilli(u.Quota) + " guaranteed"
	}
	if u.Limit != snapshot.Unlimited {
		text += ", at most " + snapshot.FormatMilli(u.Limit)
	}
	return text
}
