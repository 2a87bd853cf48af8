package ui

import (
	"cmp"
	"fmt"
	"html/template"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/overview"
	"github.com/capmgr/capmgr/pkg/plan"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// functions are the functions that templates can call.
var functions = template.FuncMap{
	"clock":    overview.Clock,
	"duration": overview.Duration,
	"since":    func(now, at time.Time) string { return overview.Since(at, now) },
	"lasting":  lasting,
	"dollars":  overview.Hourly,
	"change":   change,
	"gpus":     gpus,
	"count":    plan.Count,
	"number":   func(n int) string { return overview.Thousands(int64(n)) },
	"link":     link,
	"odd":      func(n int) bool { return n%2 == 1 },
	"words":    wordsOf,
	"of":       func(now time.Time, value any) timed { return timed{now, value} },
	"lanes":    lanesOf,
}

// lasting prints how long a workload runs or waits.
func lasting(now, since time.Time) string {
	if d := now.Sub(since); d >= time.Minute {
		return overview.Duration(d)
	}
	return "< 1 min"
}

// word is a piece of text. Names do not break at hyphens.
type word struct {
	Text string
	Keep bool
}

// wordsOf splits a text where names begin and end.
func wordsOf(text string) (words []word) {
	const longest = 32 // a phone has room for it
	for k, w := range strings.SplitAfter(text, " ") {
		name := strings.Contains(strings.Trim(w, "- "), "-") && len(w) <= longest
		if k > 0 && !name && !words[len(words)-1].Keep {
			words[len(words)-1].Text += w
			continue
		}
		words = append(words, word{w, name})
	}
	return words
}

// timed is a value that a template shows as of a time.
type timed struct {
	Now   time.Time
	Value any
}

func gpus(milli int64) string {
	if milli%1000 == 0 {
		return overview.Thousands(milli / 1000)
	}
	return snapshot.FormatMilli(milli)
}

// change prints how a step changed the cost per hour.
func change(d snapshot.Dollars) string {
	if d < 0 {
		return "−" + overview.Hourly(-d) + "/h"
	}
	return "+" + overview.Hourly(d) + "/h"
}

// link returns the page of the object that a text names, "" if it has none.
func link(p overview.Part) string {
	switch {
	case p.Name == "" || p.Gone:
		return ""
	case p.Kind == "Node":
		return "/ui/nodes/" + url.PathEscape(p.Name)
	case p.Kind == "Queue":
		return "/ui/queues/" + url.PathEscape(p.Name)
	}
	return "/ui/workloads/" + url.PathEscape(p.Namespace) + "/" +
		url.PathEscape(strings.ToLower(p.Kind)) + "/" + url.PathEscape(p.Name)
}

// maxColor is the colour that all further top-level queues share.
const maxColor = 8

// place is where a queue stands in the tree.
type place struct {
	Color int    // of its ancestor at the top
	Path  string // its ancestors and itself, with spaces
}

func placesOf(queues []overview.Queue) map[string]place {
	places, top := map[string]place{}, 0
	for _, q := range queues { // parents come first
		if q.Depth == 0 {
			top++
		}
		places[q.Name] = place{min(top, maxColor), strings.TrimSpace(places[q.Parent].Path + " " + q.Name)}
	}
	return places
}

// bar is the picture of a queue in percent. The fair shares of all queues stand on one vertical line.
type bar struct {
	Used, Borrowed, Lent, Limit float64 // the last two are ends; 0: none
	Label                       string
}

const shareAt = 200.0 / 3

func barOf(q *overview.Queue) bar {
	whole := cmp.Or(q.FairShare, max(q.Quota, 0), max(q.Used, 0), 1000)
	at := func(v int64) float64 { return math.Min(100, shareAt*float64(v)/float64(whole)) }
	b := bar{Used: at(q.Used - q.Borrowed()), Label: fmt.Sprintf("%s used, fair share %s, quota %s, limit %s",
		snapshot.FormatGPUs(q.Used), gpus(q.FairShare), amount(q.Quota), amount(q.Limit))}
	b.Borrowed = at(q.Used) - b.Used
	if q.Lent() > 0 {
		b.Lent = at(q.Quota) - at(q.Used)
	}
	if q.Limit > 0 && shareAt*float64(q.Limit)/float64(whole) <= 100 {
		b.Limit = at(q.Limit)
	}
	if len(q.Lenders) > 0 {
		b.Label += ", borrows from " + strings.Join(q.Lenders[:min(3, len(q.Lenders))], ", ")
	}
	return b
}

func amount(v int64) string {
	if v == snapshot.Unlimited {
		return "unlimited"
	}
	return gpus(v)
}

// queueRow is one line of the queue tree.
type queueRow struct {
	overview.Queue
	Bar    bar
	Color  int
	Open   []queueRow // descendants that are always shown: work waits there, or they use more than their share
	Closed []queueRow // the others
}

// Key is the letter of a top-level queue.
func (r queueRow) Key() string { return strings.ToUpper(r.Name[:1]) }

// maxOpen is how many descendants of a queue are shown without a click, so that the first screen does not grow with the
// cluster.
const maxOpen = 2

// queueRows returns the top-level queues with their descendants.
func queueRows(queues []overview.Queue, places map[string]place) (rows []queueRow) {
	for k := range queues {
		q := &queues[k]
		row := queueRow{Queue: *q, Bar: barOf(q), Color: places[q.Name].Color}
		if q.Depth == 0 {
			rows = append(rows, row)
			continue
		}
		top := &rows[len(rows)-1]
		if (q.State != "" || len(queues) <= fewNodes) && (len(top.Open) < maxOpen || len(queues) <= fewNodes) {
			top.Open = append(top.Open, row)
		} else {
			top.Closed = append(top.Closed, row)
		}
	}
	return rows
}

// groupView is a node group as a map of its GPUs.
type groupView struct {
	overview.NodeGroup
	Cells []cell
}

// Size is how many GPUs each node has.
func (g groupView) Size() int {
	if len(g.Cells) == 0 {
		return 1
	}
	return min(max(g.Cells[0].GPUs, 1), 8)
}

// cell is a node on the map.
type cell struct {
	overview.Node
	place
	Key string // letter of the queue, on the first node of each colour
}

// Class are the classes of the style sheet for the node.
func (c cell) Class() string {
	class := "n n" + fmt.Sprint(min(max(c.GPUs, 1), 8))
	switch c.State {
	case overview.NodeUnusable:
		return class + " broken"
	case overview.NodeComing:
		return class + " coming"
	case overview.NodeIdle:
		return class + " idle"
	}
	if c.Used < c.GPUs {
		class += " u" + fmt.Sprint(c.Used)
	}
	return class + " q" + fmt.Sprint(c.Color)
}

// Title describes the node in a few words.
func (c cell) Title() string {
	name := cmp.Or(c.Name, "a node")
	if c.State == overview.NodeInUse {
		return name + ": " + cmp.Or(c.Queue, "no queue")
	}
	return name + ": " + c.Note.String()
}

func newCell(n overview.Node, places map[string]place) cell {
	at := places[n.Queue]
	at.Color = cmp.Or(at.Color, maxColor)
	return cell{Node: n, place: at}
}

func newGroupView(g overview.NodeGroup, places map[string]place) groupView {
	v := groupView{NodeGroup: g}
	for _, n := range g.Nodes {
		v.Cells = append(v.Cells, newCell(n, places))
	}
	rank := func(c cell) int { // nodes in use by colour, after all others
		if c.State == overview.NodeInUse {
			return c.Color
		}
		return 0
	}
	slices.SortStableFunc(v.Cells, func(a, b cell) int { return cmp.Compare(rank(a), rank(b)) })
	for k := range v.Cells {
		if c := &v.Cells[k]; rank(*c) > 0 && c.Queue != "" && (k == 0 || rank(v.Cells[k-1]) != rank(*c)) {
			c.Key = strings.ToUpper(c.Queue[:1])
		}
	}
	return v
}
