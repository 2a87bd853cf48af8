package web_test

import (
	"encoding/csv"
	"net/http"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// startWithBudgets serves a cluster whose ledger began in February. The namespace of queue speech looks like a number.
func startWithBudgets(t *testing.T, namespaces func(string) bool) (url string) {
	t.Helper()
	in := incidents.Named("unused-gpus")
	in.Plan.Budget, in.Plan.Queue("vision").Budget = &plan.BudgetStatus{Allowed: 9_000e6}, &plan.BudgetStatus{Allowed: 1_234e6}
	for _, g := range in.Snapshot.Gangs {
		if g.Queue == "speech" {
			g.Namespace = "007"
		}
	}
	s, url := start(t, in, namespaces)
	l := incidents.Ledger(in.Snapshot, 10*ledger.Day)
	s.Ledger = func() *ledger.Ledger { return l }
	s.Record(in.Snapshot, in.Plan)
	return url + "/ui/spending/"
}

func expectPage(t *testing.T, url string, texts map[string]bool) {
	t.Helper()
	_, page := get(t, url)
	for text, isShown := range texts {
		if (strings.Contains(page, text) || strings.Contains(textOf(page), text)) != isShown {
			t.Errorf("%s should show %q: %t\n%s", url, text, isShown, textOf(page))
		}
	}
}

func TestPeriods(t *testing.T) {
	url := startWithBudgets(t, nil)
	expectPage(t, url, map[string]bool{`?period=30d"`: true, "today's": false, `"/ui/spending/queues.csv"`: true})
	expectPage(t, url+"?period=last-month", map[string]bool{
		"Spent in February": true, "February is compared with today's budgets": true, "exceeds today's budget of vision": true,
		"$1,234": true, "$9,000": true, "Most wasteful workloads": true, "queues.csv?period=last-month": true, "orecast": false,
	})
	expectPage(t, url+"?period=30d", map[string]bool{"to March 4, 03:12 UTC": true, "detector": true, "udget": false, "orecast": false})
}

// download returns the cells of a file by the name in some column, and then by column.
func download(t *testing.T, url, nameColumn string) map[string]map[string]string {
	t.Helper()
	status, text := get(t, url)
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if status != http.StatusOK || err != nil {
		t.Fatalf("%s: got status %d and the error %v: %s", url, status, err, text)
	}
	rows := map[string]map[string]string{}
	for _, line := range lines[1:] {
		cells := map[string]string{}
		for k, column := range lines[0] {
			cells[column] = line[k]
		}
		rows[cells[nameColumn]] = cells
	}
	return rows
}

func TestDownloads(t *testing.T) {
	url := startWithBudgets(t, nil)
	february := download(t, url+"queues.csv?period=last-month", "queue")
	for _, c := range []struct{ got, want string }{
		{february["vision"]["budget_dollars"], "1234.000000"},
		{february["vision"]["budget_as_of"], "2026-03-04T03:12:00Z"},
		{february["vision"]["to"], "2026-03-01T00:00:00Z"},
		{february["vision"]["parent"], "research"},
		{february["vision"]["dollars"], "1869.491200"}, // It has had two nodes at $5.672 for 164.8 hours.
		{february["vision"]["forecast_dollars"], ""},
		{february["(total)"]["budget_dollars"], "9000.000000"},
		{february["(total)"]["dollars"], february["research"]["dollars"]},
		{download(t, url+"queues.csv?period=30d", "queue")["vision"]["budget_dollars"], ""},
		{download(t, url+"namespaces.csv", "namespace")["'007"]["from"], "2026-03-01T00:00:00Z"},
		{download(t, url+"workloads.csv", "name")["sweep"]["namespace"], "'007"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
	if download(t, url+"queues.csv", "queue")["vision"]["forecast_dollars"] == "" {
		t.Error("the current month has no forecast")
	}
	for path, want := range map[string]int{"users.csv": http.StatusNotFound, "queues.csv?period=x": http.StatusBadRequest} {
		if status, _ := get(t, url+path); status != want {
			t.Errorf("%s: got status %d, want %d", path, status, want)
		}
	}
}

func TestPeriodsAndDownloadsHideOtherTeams(t *testing.T) {
	url := startWithBudgets(t, func(namespace string) bool { return namespace == "007" })
	for _, period := range []string{"", "last-month", "30d"} {
		for _, file := range []string{"", "queues.csv", "namespaces.csv", "workloads.csv"} {
			status, text := get(t, url+file+"?period="+period)
			if status != http.StatusOK || !strings.Contains(text, "speech") && !strings.Contains(text, "007") {
				t.Errorf("%s in %q: got status %d: %s", file, period, status, text)
			}
			for _, secret := range []string{"vision", "research", "detector", "1234.0", "1,234", "9000.0", "9,000"} {
				if strings.Contains(text, secret) {
					t.Errorf("%s in %q shows %s", file, period, secret)
				}
			}
		}
	}
}
