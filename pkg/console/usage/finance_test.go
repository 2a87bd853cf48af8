package usage

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestFiltersAndSums(t *testing.T) {
	l, in := sharedCluster(false)
	in.Snapshot.Queues = []*snapshot.Queue{{Name: "common"}, {Name: "top"}} // Since then, one queue was moved and one was deleted.
	admin, team, ofNodes := overview.Administrator(), overview.Viewer{Namespaces: only("blue")}, overview.Viewer{Namespaces: only(""), Nodes: true}
	for name, test := range map[string]struct {
		viewer  overview.Viewer
		request Request
		want    []string
	}{
		"departments":       {admin, Request{By: ByDepartment}, []string{"top 1680", "240"}},
		"descendants":       {admin, Request{By: ledger.ByQueue, Queue: "top"}, []string{"secret 960", "common 720"}},
		"part of a name":    {admin, Request{By: ledger.ByQueue, Queue: "to"}, nil},
		"days":              {admin, Request{By: ByDepartment, Queue: "top", Daily: true, Since: "2d"}, []string{"top 168", "top 168"}},
		"month":             {admin, Request{By: ByDepartment, Since: "2026-04", Until: "2026-05"}, []string{"top 1680", "240"}},
		"own queue":         {team, Request{By: ledger.ByQueue, Queue: "common"}, []string{"common 720"}},
		"hidden department": {team, Request{By: ByDepartment}, []string{"(hidden) 720"}},
		"hidden parent":     {team, Request{By: ledger.ByQueue, Queue: "top"}, nil},
		"hidden queue":      {ofNodes, Request{By: ledger.ByQueue, Queue: "secret"}, nil},
	} {
		sent, _ := url.Parse(test.request.URL())
		report, err := new(Reporter).Report(l, in, test.viewer, RequestOf(sent))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, row := range report.Rows {
			got = append(got, words(row.Queue, int64(row.Cost/dollar)))
			if from, to := report.PeriodOf(&row); report.Daily && to.Sub(from) != ledger.Day {
				t.Errorf("%s: a row lasts from %s to %s", name, from, to)
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
	if top := new(Reporter).Month(l, in, admin).Teams[0]; top.Queue != "top" || top.Total().Cost != 1680*dollar {
		t.Errorf("the page shows %s for %s", top.Total().Cost, top.Queue)
	}
}

func TestExpiredPeriod(t *testing.T) {
	l, in := sharedCluster(false)
	a := ledger.NewAccountant(l, nil)
	a.Observe(in.Snapshot, nil)
	in.Now = now.AddDate(0, 14, 0)
	a.Advance(in.Now)
	for month, isExpired := range map[string]bool{"2026-04": true, "2026-05": false} {
		request := Request{By: ledger.ByWorkload}
		if err := request.SetMonth(month); err != nil {
			t.Fatal(err)
		}
		r, err := new(Reporter).Report(a.Ledger(), in, overview.Administrator(), request)
		if err != nil {
			t.Fatal(err)
		}
		says := slices.Contains(r.Notes(0), "The data before 2026-05-01 has expired.")
		if says != isExpired || r.WorkloadsExpiredBefore.IsZero() || r.Total.GPUHours != 8*r.To.Sub(r.From).Hours() {
			t.Errorf("%s: got %g GPU-hours from %s to %s, with %q", month, r.Total.GPUHours, r.From, r.To, r.Notes(0))
		}
	}
}

func TestNotesOnMarks(t *testing.T) {
	const hour = 1000 * int64(time.Hour/time.Second)
	for want, marks := range map[string]ledger.Marks{
		"leaves out 2.0 GPU-hours":                    {ledger.Unpriced: 2 * hour},
		"price of less than 0.1 GPU-hours is assumed": {ledger.AssumedPrice: 1},
		"3.0 GPU-hours was not measured":              {ledger.Unmeasured: 3 * hour},
		"For 6.0 GPU-hours, the ledger does not say":  {ledger.Marked: 4 * hour},
		"was 25% in the 4.0 GPU-hours":                {ledger.Sampled: 4 * hour, ledger.Utilized: hour},
		"upper bound":                                 {ledger.Unconfirmed: 1},
		"saved $3.00, after $2.00":                    {ledger.SpotDiscount: 5e6, ledger.SpotLoss: 2e6},
		"cost $3.00 more":                             {ledger.SpotDiscount: 2e6, ledger.SpotLoss: 5e6},
		"1.0 GPU-hours on Spot instances is unknown":  {ledger.Spot: hour, ledger.SpotUncompared: hour},
	} {
		u := ledger.Usage{Marks: marks}
		u.Parts[ledger.Used].MilliGPUSeconds = 10 * hour
		if got := strings.Join(Caveats{}.notes(0, AmountsOf(u)), " "); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
