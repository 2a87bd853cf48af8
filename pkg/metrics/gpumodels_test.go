package metrics

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestGaugesOfModels(t *testing.T) {
	s, p := exampleCycle()
	p.Queues[0].GPUModels = []plan.ModelStatus{
		{Model: "A10G", Quota: snapshot.Unlimited, Limit: 4000},
		{Model: "H100", Quota: 8000, Limit: snapshot.Unlimited, Allocated: 1500},
	}
	gauges := &cycleGauges{}
	gauges.last.Store(&cycle{s, p})
	text, err := testutil.CollectAndFormat(gauges, expfmt.TypeTextPlain, "capmgr_queue_model_gpus")
	_, got, _ := strings.Cut(string(text), " gauge\n")
	const want = `capmgr_queue_model_gpus{kind="allocated",model="A10G",queue="team"} 0
capmgr_queue_model_gpus{kind="allocated",model="H100",queue="team"} 1.5
capmgr_queue_model_gpus{kind="limit",model="A10G",queue="team"} 4
capmgr_queue_model_gpus{kind="quota",model="H100",queue="team"} 8
`
	if err != nil || got != want {
		t.Errorf("got %v and\n%s", err, text)
	}
}
