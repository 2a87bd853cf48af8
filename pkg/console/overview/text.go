package overview

import (
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Text is a text in which workloads, queues and nodes are marked, so that a page can link them, and hide those that the
// viewer may not see.
type Text []Part

// Part is a piece of a Text. Kind, Namespace and Name are those of the object that it names.
type Part struct {
	Text      string `json:"text"`
	Kind      string `json:"kind,omitempty"`      // "" for text that names no object
	Namespace string `json:"namespace,omitempty"` // text for those only who may see the namespace; "": everybody
	Name      string `json:"name,omitempty"`
	Gone      bool   `json:"gone,omitempty"` // the object does not exist any more

	needs   Permission   // of viewers who get it; zero: none
	status  *plan.Status // whose references become links; nil: none
	capital bool         // it begins a sentence
}

// String is the text without marks.
func (t Text) String() string {
	var out strings.Builder
	for _, p := range t {
		out.WriteString(p.Text)
	}
	return out.String()
}

// plain is text that names no object.
func plain(text string) Part { return Part{Text: text} }

// private is text that names no object and may tell something about a namespace.
func private(namespace, text string) Part { return Part{Text: text, Namespace: namespace} }

// workload names a workload.
func workload(o snapshot.ObjectRef) Part {
	return Part{Text: o.Name, Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
}

func queueName(name string) Part { return onQueue(name, name) }

// onQueue is text that contains the name of a queue.
func onQueue(name, text string) Part { return Part{Text: text, Kind: "Queue", Name: name} }

func nodeName(name string) Part { return onNode(name, name) }

// onNode is text that contains the name of a node.
func onNode(name, text string) Part { return Part{Text: text, Kind: "Node", Name: name} }

// pod names a pod that belongs to no workload of capmgr, and so has no page.
func pod(p *snapshot.Pod) Part { return plain("pod " + p.Namespace + "/" + p.Name) }

// forOperators is text about the costs, the cloud or the configuration of the whole cluster.
func forOperators(text string) Part { return plain(text).needing(ListNodes) }

// needing returns the part for those only who have a permission.
func (p Part) needing(needs Permission) Part {
	p.needs = needs
	return p
}

// statusText is a text from the status of a workload. What it refers to is marked for each viewer.
func statusText(s *plan.Status, text string) Text {
	if text == "" {
		return nil
	}
	return Text{{Text: text, Namespace: s.Gang.Namespace, capital: true, status: s}}
}

// fullStop is between two sentences.
var fullStop = plain(". ")

// sentences joins texts that are not empty.
func sentences(texts ...Text) (out Text) {
	for _, t := range texts {
		if len(out) > 0 && len(t) > 0 {
			out = append(out, fullStop)
		}
		out = append(out, t...)
	}
	return out
}

// join joins texts like words: "a, b and c".
func join(texts []Text) (out Text) {
	for k, t := range texts {
		switch {
		case k == 0:
		case k == len(texts)-1:
			out = append(out, plain(" and "))
		default:
			out = append(out, plain(", "))
		}
		out = append(out, t...)
	}
	return out
}

// Clock prints a time in UTC as one reads it now: the time of today, or with the day of the week, or the date.
func Clock(at, now time.Time) string {
	at, now = at.UTC(), now.UTC()
	switch distance := now.Sub(at).Abs(); {
	case at.YearDay() == now.YearDay() && at.Year() == now.Year(), distance < 6*time.Hour:
		return at.Format("15:04")
	case distance < 6*24*time.Hour:
		return at.Format("Mon 15:04")
	}
	return at.Format("Jan 2")
}

// Since prints how long something lasts, "now" if it has just begun.
func Since(at, now time.Time) string {
	if d := now.Sub(at); d >= 10*time.Second {
		return Duration(d)
	}
	return "now"
}

// Duration prints how long something lasts, in at most two units: "31 min", "1 h 14 min", "33 h".
func Duration(d time.Duration) string {
	const day = 24 * time.Hour
	minutes, hours := int(d/time.Minute), int(d/time.Hour)
	switch {
	case d < time.Minute:
		return count(int(d/time.Second)) + " s"
	case d < time.Hour:
		return count(minutes) + " min"
	case d < 10*time.Hour && minutes%60 > 0:
		return count(hours) + " h " + count(minutes%60) + " min"
	case d < 3*day:
		return count(hours) + " h"
	}
	return count(int(d/day)) + " days"
}

// count prints a number with separators: "3,150".
func count(n int) string { return Thousands(int64(n)) }

// Thousands prints a number with separators: "3,150".
func Thousands(n int64) string {
	digits := []byte{}
	for k, rest := 0, max(n, -n); k == 0 || rest > 0; k, rest = k+1, rest/10 {
		if k > 0 && k%3 == 0 {
			digits = append(digits, ',')
		}
		digits = append(digits, byte('0'+rest%10)) //nolint:gosec // a digit
	}
	if n < 0 {
		digits = append(digits, '-')
	}
	for i, j := 0, len(digits)-1; i < j; i, j = i+1, j-1 {
		digits[i], digits[j] = digits[j], digits[i]
	}
	return string(digits)
}

// Hourly prints a price per hour in cents: "$4,918.06".
func Hourly(d snapshot.Dollars) string {
	cents := (int64(d) + 5_000) / 10_000
	return "$" + Thousands(cents/100) + "." + string([]byte{byte('0' + cents%100/10), byte('0' + cents%10)}) //nolint:gosec // digits
}
