package usage

import (
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
)

// Path is where the manager serves reports.
const Path = "/ui/usage.json"

// Request asks for a report. Its times stay text until they reach the manager, because the playground has its own clock.
type Request struct {
	// Since and Until are dates, or durations before now. An empty one leaves that end of the period open.
	Since, Until string
	By           ledger.Grouping
	// SortBy is SortByCost or SortByWasted. An empty one means SortByCost.
	SortBy string
}

// These are the amounts by which the rows of a report can be sorted.
const (
	SortByCost   = "cost"
	SortByWasted = "wasted"
)

// URL returns the path and the query by which the manager is asked.
func (r Request) URL() string {
	return Path + "?" + url.Values{"since": {r.Since}, "until": {r.Until}, "by": {string(r.By)}, "sortBy": {r.SortBy}}.Encode()
}

// RequestOf is the inverse of Request.URL.
func RequestOf(u *url.URL) Request {
	values := u.Query()
	return Request{Since: values.Get("since"), Until: values.Get("until"), By: ledger.Grouping(values.Get("by")), SortBy: values.Get("sortBy")}
}

// query returns the whole days that the request touches.
func (r Request) query(now time.Time) (q ledger.Query, err error) {
	if r.By != ledger.ByQueue && r.By != ledger.ByNamespace && r.By != ledger.ByWorkload {
		return q, errors.New("--by must be queue, namespace or workload")
	}
	if r.SortBy != "" && r.SortBy != SortByCost && r.SortBy != SortByWasted {
		return q, errors.New("--sort-by must be cost or wasted")
	}
	if q.From, err = parseTime(r.Since, now); err != nil {
		return q, fmt.Errorf("--since %w", err)
	}
	if q.To, err = parseTime(r.Until, now); err != nil {
		return q, fmt.Errorf("--until %w", err)
	}
	switch {
	case q.From.After(now):
		return q, fmt.Errorf("--since %s is in the future", r.Since)
	case r.Until != "" && !q.To.After(q.From):
		return q, fmt.Errorf("--until %s must be later than --since %s", r.Until, r.Since)
	}
	return q.Rounded(ledger.Day), nil
}

func parseTime(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if date, err := time.Parse(time.DateOnly, text); err == nil {
		return date, nil
	}
	ago, err := v1alpha1.ParseDuration(text)
	if err != nil || ago < 0 {
		return time.Time{}, fmt.Errorf("must be a duration such as 30d or 12h, or a date such as 2026-11-01; got %.40q", text)
	}
	return now.Add(-ago), nil
}
