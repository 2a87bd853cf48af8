package ledger

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

func expectModels(t *testing.T, l *Ledger, want map[string]hours) {
	t.Helper()
	got, wanted := map[string][NumCategories]Amount{}, map[string][NumCategories]Amount{}
	for _, row := range l.Rows(Query{}, ByModel) {
		got[row.Queue+" "+row.GPUModel] = row.Usage.Parts
	}
	for name, h := range want {
		wanted[name] = h.parts()
	}
	if !maps.Equal(got, wanted) {
		t.Errorf("got %v, want %v", got, wanted)
	}
}

func TestModelsOutlastTheDetailsOfADay(t *testing.T) {
	c := newCluster(t)
	for node, model := range map[string]string{"fast": "H100", "slow": "A10G", "other": ""} {
		c.addNode(node)
		c.nodes[node].GPUModel = model
		c.run(node, "a", 4, node)
	}
	c.pass(time.Hour)
	c.delete("fast")
	c.delete("other")
	c.pass(0)
	c.removeNode("fast")
	c.removeNode("other")
	c.pass((DetailDays + 2) * Day)
	c.save()
	expectModels(t, c.stored(), map[string]hours{"a H100": {Used: 4}, "a ": {Used: 4}, "a A10G": {Used: 4 + 4*24*(DetailDays+2)}})
}

func TestAWorkloadThatChangesItsModel(t *testing.T) {
	c := newCluster(t)
	c.group.Template.GPUModel = "A10G"
	c.addNode("fast")
	c.nodes["fast"].GPUModel = "H100"
	g := c.run("job", "a", 4, "fast")
	c.pass(2 * time.Hour)
	c.pass(0, plan.Evict{Gang: g.Ref(), Whole: true})
	c.bind("job", "")
	c.removeNode("fast")
	c.pass(0)
	c.addNode("slow")
	c.bind("job", "slow")
	c.pass(time.Hour)
	expectModels(t, c.Ledger(), map[string]hours{"a H100": {Lost: 8}, "a A10G": {Used: 4}})
}

// Budgets and bills need the accounts, so a day that is too large gives up its models first.
func TestModelsGiveWayToAccounts(t *testing.T) {
	random, j := rand.New(rand.NewPCG(1, 1)), journal{}
	for k := range 200 * 24 * 8 {
		e := entry{Start: start.Truncate(Day).Add(time.Duration(k%24) * time.Hour), GPUModel: fmt.Sprint(k / 24 % 8)}
		e.Account = Account{Queue: "q", Namespace: fmt.Sprint(k / 24 / 8)}
		for c := range 4 {
			e.Usage.Parts[c].MilliGPUSeconds = random.Int64N(1e14)
		}
		j.add(e)
	}
	d := &day{Start: start.Truncate(Day), Entries: j.entries()}
	doc, err := decode(document{Since: start, AsOf: start, Days: []*day{d}}.encode(gzip.BestSpeed))
	if err != nil {
		t.Fatal(err)
	}
	before, after := &Ledger{today: *d}, &Ledger{today: *doc.Days[0]}
	if rows := after.Rows(Query{}, ByModel); len(rows) != 200 || sum(rows) != sum(before.Rows(Query{}, ByQueue)) {
		t.Errorf("got %d rows with the total %v, want one for each namespace and the same total", len(rows), sum(rows))
	}
}
