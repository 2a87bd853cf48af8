package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// screenWidth is the number of columns. Only commands may be longer, because they are copied.
const screenWidth = 100

// How many lines each part has at most. `capmgr ui` shows all.
const (
	maxShownQueues     = 12
	maxShownNodeGroups = 8
	maxShownActs       = 5
)

// screen prints an overview.
type screen struct {
	io.Writer
	color bool
	*overview.Overview
}

func printOverview(out io.Writer, o *overview.Overview, color bool) {
	s := screen{out, color, o}
	s.printTop()
	s.printProblems()
	s.printQueues()
	s.printNodeGroups()
	s.printActivity()
	s.printHidden()
}

func (s screen) printHidden() {
	if text := s.Hidden.Sentence(); text != "" {
		fmt.Fprintln(s)
		s.wrap(text, 0)
	}
	if command := s.Hidden.Grant(); command != "" {
		fmt.Fprintf(s, "An administrator can show you nodes and queues:\n  %s\n", command)
	}
}

// alert marks a text that needs attention.
func (s screen) alert(text string) string {
	if !s.color {
		return text
	}
	return "\x1b[1;31m" + text + "\x1b[0m"
}

// wrap prints a text with an indent, in as many lines as it needs.
func (s screen) wrap(text string, indent int) {
	for _, line := range wrapWords(printable(text), screenWidth-indent) {
		fmt.Fprintf(s, "%*s%s\n", indent, "", line)
	}
}

// wrapWords breaks a text into lines. It never breaks a word, so that names can be copied.
func wrapWords(text string, width int) (lines []string) {
	for _, word := range strings.Fields(text) {
		if last := len(lines) - 1; last >= 0 && utf8.RuneCountInString(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// cut shortens a text to a number of columns.
func cut(text string, columns int) string {
	text = printable(text)
	if utf8.RuneCountInString(text) <= columns {
		return text
	}
	return string([]rune(text)[:columns-1]) + "…"
}

func (s screen) printTop() {
	var headline strings.Builder
	inner := s
	inner.Writer = &headline
	inner.wrap(s.Headline.String(), 0)
	text := headline.String()
	if s.NeedsYou {
		first, rest, _ := strings.Cut(text, "\n")
		text = s.alert(first) + "\n" + rest
	}
	fmt.Fprint(s, text)
	s.wrap(s.Detail.String(), 0)
	if m := s.Money; m.Hourly > 0 {
		money := overview.Hourly(m.Hourly) + "/h now"
		if m.IdleNodes > 0 {
			money += fmt.Sprintf(", of it %s/h for %s without work",
				overview.Hourly(m.IdleHourly), plan.Count(m.IdleNodes, "node"))
		}
		if m.Launched+m.Terminated > 0 {
			money += fmt.Sprintf("; last hour +%d −%d nodes", m.Launched, m.Terminated)
		}
		if m.Unknown > 0 {
			money += fmt.Sprintf("; without %s of unknown price", plan.Count(m.Unknown, "node"))
		}
		s.wrap(money, 0)
	}
}

func (s screen) printProblems() {
	const indent = 11
	for _, p := range s.Problems {
		since := fmt.Sprintf("%-*s", indent, overview.Since(p.Since, s.Time))
		if p.Class != overview.ResolvesItself {
			since = s.alert(since)
		}
		var text strings.Builder
		inner := s
		inner.Writer = &text
		inner.wrap(sentences(p.Cause, p.Effect), indent)
		fmt.Fprintf(s, "\n%s%s", since, strings.TrimPrefix(text.String(), strings.Repeat(" ", indent)))
		if p.Action != nil {
			s.wrap("capmgr: "+p.Action.String(), indent)
		}
		if p.Help != nil {
			s.wrap("Helps: "+p.Help.String(), indent)
		}
		if p.Command != nil {
			fmt.Fprintf(s, "%*s%s\n", indent+2, "", printable(p.Command.String()))
		}
	}
	if s.MoreProblems > 0 {
		fmt.Fprintf(s, "\n%s: capmgr ui\n", plan.Count(s.MoreProblems, "more problem"))
	}
}

func sentences(texts ...message.Spans) string {
	var out []string
	for _, t := range texts {
		if text := t.String(); text != "" {
			out = append(out, text)
		}
	}
	return strings.Join(out, ". ")
}

// printQueues prints one bar per queue. The mark is the fair share, in the same column for all.
func (s screen) printQueues() {
	if len(s.Queues) == 0 {
		return
	}
	fmt.Fprintf(s, "\n%-26s %-*s %6s %6s %6s %6s\n", "QUEUE", barWidth, "GPUS", "USED", "SHARE", "QUOTA", "LIMIT")
	for _, k := range shownQueues(s.Queues) {
		q := &s.Queues[k]
		state := cmp.Or(q.StateText(), waitingText(q.Waiting))
		if q.Borrowed() > 0 && len(q.Lenders) > 0 {
			state = strings.TrimPrefix(state+", borrows from "+q.Lenders[0], ", ")
		}
		line := fmt.Sprintf("%-26s %s %6s %6s %6s %6s  %s", cut(strings.Repeat("  ", q.Depth)+q.Name, 26), queueBar(q),
			snapshot.FormatMilli(q.Used), snapshot.FormatMilli(q.FairShare),
			amountText(q.Quota), amountText(q.Limit), state)
		fmt.Fprintln(s, cut(strings.TrimRight(line, " "), screenWidth))
	}
	if more := len(s.Queues) - maxShownQueues; more > 0 {
		fmt.Fprintf(s, "%s\n", plan.Count(more, "more queue"))
	}
}

// shownQueues returns the indices of the queues for which there is room, in the order of the tree: first those at the
// top, then those that something is to be said about, and of these the ones where most work waits.
func shownQueues(queues []overview.Queue) []int {
	order := make([]int, len(queues))
	for k := range order {
		order[k] = k
	}
	rank := func(q *overview.Queue) int {
		switch {
		case q.Depth == 0:
			return 0
		case q.State != "":
			return 1
		}
		return 2
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(rank(&queues[a]), rank(&queues[b])),
			cmp.Compare(queues[b].Waiting, queues[a].Waiting))
	})
	shown := order[:min(len(order), maxShownQueues)]
	slices.Sort(shown)
	return shown
}

func waitingText(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d wait", n)
}

func amountText(v int64) string {
	if v == snapshot.Unlimited {
		return "-"
	}
	return snapshot.FormatMilli(v)
}

// A bar has the fair share at shareAt.
const barWidth, shareAt = 18, 12

// queueBar draws what a queue uses: within its quota, borrowed, and the part of its quota that others may use.
func queueBar(q *overview.Queue) string {
	whole := cmp.Or(q.FairShare, max(q.Quota, 0), q.Used, 1)
	at := func(v int64) int { return int(min(barWidth, (v*shareAt+whole/2)/whole)) }
	var bar strings.Builder
	for column := range barWidth {
		switch {
		case column < at(q.Used-q.Borrowed()):
			bar.WriteRune('█')
		case column < at(q.Used):
			bar.WriteRune('▒')
		case column == shareAt:
			bar.WriteRune('│')
		case column < at(q.Quota):
			bar.WriteRune('·')
		default:
			bar.WriteRune(' ')
		}
	}
	return bar.String()
}

func (s screen) printNodeGroups() {
	if len(s.NodeGroups) == 0 {
		return
	}
	fmt.Fprintf(s, "\n%-26s %6s %6s %6s %8s %11s\n", "NODE GROUP", "USABLE", "IDLE", "COMING", "UNUSABLE", "$/H")
	for _, g := range s.NodeGroups[:min(len(s.NodeGroups), maxShownNodeGroups)] {
		price := "-"
		if g.Hourly > 0 {
			price = overview.Hourly(g.Hourly)
		}
		notes := []string{}
		if !g.ComingBy.IsZero() {
			notes = append(notes, "coming by "+overview.Clock(g.ComingBy, s.Time))
		}
		if g.Refusal != "" {
			notes = append(notes, "refused until "+overview.Clock(g.RefusedUntil, s.Time))
		}
		line := fmt.Sprintf("%-26s %6d %6d %6d %8d %11s  %s",
			cut(cmp.Or(g.Name, "(no group)"), 26), g.Usable, g.Idle, g.Coming, g.Unusable, price,
			strings.Join(notes, ", "))
		fmt.Fprintln(s, cut(strings.TrimRight(line, " "), screenWidth))
	}
	if more := len(s.NodeGroups) - maxShownNodeGroups; more > 0 {
		fmt.Fprintf(s, "%s\n", plan.Count(more, "more node group"))
	}
}

func (s screen) printActivity() {
	if len(s.Activity) == 0 {
		return
	}
	fmt.Fprintln(s, "\nRECENT ACTIVITY")
	for _, a := range s.Activity[:min(len(s.Activity), maxShownActs)] {
		fmt.Fprintln(s, cut(fmt.Sprintf("%-10s %s", overview.Clock(a.Time, s.Time), a.Text), screenWidth))
	}
}
