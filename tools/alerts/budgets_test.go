package alerts

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/common/promslog"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/rulefmt"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/template"
	"github.com/prometheus/prometheus/util/annotations"
)

// budget is what one replica of capmgr exports about a monthly budget.
type budget struct {
	pod, queue               string
	allowed, spent, forecast float64
}

func TestBudgetAlerts(t *testing.T) {
	const (
		expected = "Queue nlp is expected to exceed its monthly budget."
		spent    = "Queue nlp has spent its monthly budget."
	)
	for name, c := range map[string]struct {
		budgets []budget
		want    []string
	}{
		"no budget":                 {},
		"forecast at the budget":    {[]budget{{"a", "nlp", 100, 50, 100}}, nil},
		"forecast above the budget": {[]budget{{"a", "nlp", 100, 50, 101}}, []string{expected}},
		"exactly spent":             {[]budget{{"a", "nlp", 100, 100, 200}}, []string{spent}},
		"closed queue":              {[]budget{{"a", "nlp", 0, 0, 0}}, nil},
		"closed queue that spends":  {[]budget{{"a", "nlp", 0, 1, 2}}, []string{spent}},
		"beside a larger budget":    {[]budget{{"a", "nlp", 100, 120, 200}, {"a", "vision", 900, 300, 600}}, []string{spent}},
		"during a failover":         {[]budget{{"a", "nlp", 100, 99, 200}, {"b", "nlp", 100, 101, 200}}, []string{spent}},
		"cluster and queue": {
			[]budget{{"a", "", 500, 600, 700}, {"a", "nlp", 100, 50, 101}}, []string{expected, "The cluster has spent its monthly budget."},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, rule := range readRules(t) {
				if strings.HasPrefix(rule.Alert, "CapmgrBudget") {
					got = append(got, evaluate(t, rule, c.budgets)...)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func readRules(t *testing.T) (rules []rulefmt.Rule) {
	t.Helper()
	text, err := os.ReadFile(deploy + "alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	groups, errs := rulefmt.Parse(text, false, model.LegacyValidation, promQL, promslog.NewNopLogger())
	if len(errs) > 0 {
		t.Fatal(errs)
	}
	for _, group := range groups.Groups {
		rules = append(rules, group.Rules...)
	}
	return rules
}

// evaluate runs a rule in Prometheus' engine, and returns the summaries of its alerts.
func evaluate(t *testing.T, rule rulefmt.Rule, budgets []budget) (summaries []string) {
	t.Helper()
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 1000, Timeout: time.Minute, Parser: promQL})
	query, err := engine.NewInstantQuery(t.Context(), storageOf(budgets), nil, rule.Expr, time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	defer query.Close()
	alerts, err := query.Exec(t.Context()).Vector()
	if err != nil {
		t.Fatal(err)
	}
	for _, alert := range alerts {
		text, data := "{{ $labels := .Labels }}"+rule.Annotations["summary"], template.AlertTemplateData(alert.Metric.Map(), nil, "", alert)
		summary, err := template.NewTemplateExpander(t.Context(), text, rule.Alert, data, 0, nil, nil, nil).Expand()
		if err != nil {
			t.Fatal(err)
		}
		summaries = append(summaries, summary)
	}
	return summaries
}

// storageOf returns one sample at time 0 for each series. Prometheus' own storage for tests has many more dependencies.
func storageOf(budgets []budget) storage.Queryable {
	find := func(_ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
		found := &seriesSet{}
		for _, b := range budgets {
			for kind, value := range map[string]float64{"allowed": b.allowed, "spent": b.spent, "forecast": b.forecast} {
				metric := labels.FromStrings("__name__", "capmgr_monthly_budget_dollars", "pod", b.pod, "queue", b.queue, "kind", kind)
				if labels.Selector(matchers).Matches(metric) {
					found.series = append(found.series, promql.Series{Metric: metric.WithoutEmpty(), Floats: []promql.FPoint{{F: value}}})
				}
			}
		}
		return found
	}
	return &storage.MockQueryable{MockQuerier: &storage.MockQuerier{SelectMockFunction: find}}
}

type seriesSet struct {
	series []promql.Series
	read   int
}

func (s *seriesSet) Next() bool {
	s.read++
	return s.read <= len(s.series)
}

func (s *seriesSet) At() storage.Series              { return promql.NewStorageSeries(s.series[s.read-1]) }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }
