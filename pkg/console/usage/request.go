package usage

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
)

// Path is where the manager serves reports.
const Path = "/ui/usage.json"

// Request asks for a report. Its times stay text until they reach the manager, because the playground has its own clock.
type Request struct {
	// Since and Until are dates, months, or durations before now. An empty one leaves that end of the period open.
	Since, Until string
	By           ledger.Grouping
	// SortBy is SortByCost or SortByWasted. An empty one means SortByCost.
	SortBy string
	// Queue limits the report to a queue and its descendants. It may be empty.
	Queue string
	// Daily asks for separate rows for each day.
	Daily bool
}

// ByDepartment has a row for each top-level queue, which includes its descendants.
const ByDepartment ledger.Grouping = "department"

// ByUser has a row for each value of the user label. The ledger knows users only for as long as it keeps their workloads.
const ByUser ledger.Grouping = "user"

const monthLayout = "2006-01"

// SetMonth sets the period to a calendar month.
func (r *Request) SetMonth(text string) error {
	start, err := time.Parse(monthLayout, text)
	if err != nil {
		return fmt.Errorf("--month must be a month such as 2026-10; got %.40q", text)
	}
	r.Since, r.Until = start.Format(time.DateOnly), start.AddDate(0, 1, 0).Format(time.DateOnly)
	return nil
}

// These are the amounts by which the rows of a report can be sorted.
const (
	SortByCost   = "cost"
	SortByWasted = "wasted"
)

// URL returns the path and the query by which the manager is asked.
func (r Request) URL() string {
	return Path + "?" + url.Values{
		"since": {r.Since}, "until": {r.Until}, "by": {string(r.By)}, "sortBy": {r.SortBy},
		"queue": {r.Queue}, "daily": {strconv.FormatBool(r.Daily)},
	}.Encode()
}

// RequestOf is the inverse of Request.URL.
func RequestOf(u *url.URL) Request {
	values := u.Query()
	return Request{
		Since: values.Get("since"), Until: values.Get("until"), By: ledger.Grouping(values.Get("by")), SortBy: values.Get("sortBy"),
		Queue: values.Get("queue"), Daily: values.Get("daily") == "true",
	}
}

// query returns the whole days that the request touches.
func (r Request) query(now time.Time) (q ledger.Query, err error) {
	if !slices.Contains([]ledger.Grouping{ledger.ByQueue, ledger.ByNamespace, ledger.ByWorkload, ByDepartment, ByUser, ledger.ByModel}, r.By) {
		return q, errors.New("--by must be queue, namespace, workload, department, user or model")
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
	q.Subtree, q.SplitsDates, q.SplitsAncestors, q.SplitsUsers = r.Queue, r.Daily, r.By == ByDepartment, r.By == ByUser
	return q.Rounded(ledger.Day), nil
}

func parseTime(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	for _, layout := range []string{time.DateOnly, monthLayout} {
		if date, err := time.Parse(layout, text); err == nil {
			return date, nil
		}
	}
	if number, isInWeeks := strings.CutSuffix(text, "w"); isInWeeks {
		if weeks, err := strconv.ParseUint(number, 10, 8); err == nil {
			return now.Add(-time.Duration(weeks) * 7 * 24 * time.Hour), nil
		}
	}
	ago, err := v1alpha1.ParseDuration(text)
	if err != nil || ago < 0 {
		return time.Time{}, fmt.Errorf("must be a duration such as 30d or 12h, a date such as 2026-11-01, or a month such as 2026-11; got %.40q", text)
	}
	return now.Add(-ago), nil
}
