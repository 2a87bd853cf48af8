package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file has all the code that reads the sentences in a plan. A scenario sees a sentence only if it asks for it with
// one of the events below.

// planText returns a plan as `capmgr plan` prints it, followed by the backgrounds of its statuses.
func planText(p *plan.Plan) string {
	var b strings.Builder
	plan.Fprint(&b, p)
	for _, s := range p.Statuses {
		if !s.Background.IsZero() {
			fmt.Fprintf(&b, "%s has the background: %s.\n", s.Gang, s.Background)
		}
	}
	return b.String()
}

// statusText returns a status, followed by its background in brackets.
func statusText(s *plan.Status) string {
	if s.Background.IsZero() {
		return s.Sentence()
	}
	return fmt.Sprintf("%s [%s.]", s.Sentence(), s.Background)
}

// checkSentences requires that whatever follows the message of a status begins like a sentence.
func checkSentences(_ *snapshot.Snapshot, p *plan.Plan) error {
	for _, s := range p.Statuses {
		for _, text := range []string{s.NextAction.String(), s.Advice.String(), s.Background.String()} {
			if first, _ := utf8.DecodeRuneInString(text); unicode.IsLower(first) && !strings.HasPrefix(text, "capmgr") {
				return fmt.Errorf("a sentence in the status of %s begins in lower case: %s", s.Gang, text)
			}
		}
	}
	return nil
}

func stepText(s plan.Step) string { return s.String() }

// texts returns the lines of all plans so far, each one once, in the order in which they first appeared.
func (s *scenario) texts() (lines []string) {
	seen := map[string]bool{}
	for _, p := range s.plans {
		for line := range strings.Lines(planText(p)) {
			if !seen[line] {
				seen[line] = true
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// expectText returns an event that checks whether the next status of a gang contains a fragment.
func expectText(want bool) event {
	return func(s *scenario, args []string) (string, error) {
		status, err := s.nextStatus(args[0])
		if err != nil {
			return "", err
		}
		if text := statusText(status); strings.Contains(text, strings.Join(args[1:], " ")) != want {
			return "", fmt.Errorf("the status is %q", text)
		}
		return "", nil
	}
}

// expectStepText fails unless a step of any plan so far contains a fragment.
func expectStepText(s *scenario, args []string) (string, error) {
	fragment := strings.Join(args, " ")
	for _, p := range s.plans {
		if slices.ContainsFunc(p.Steps, func(step plan.Step) bool { return strings.Contains(stepText(step), fragment) }) {
			return "", nil
		}
	}
	return "", errors.New("no step contains this text; the flag -texts shows all of them")
}

// explain prints the tables behind the next status of a gang, with one line for each row.
func explain(s *scenario, args []string) (string, error) {
	status, err := s.nextStatus(args[0])
	if err != nil {
		return "", err
	}
	if status.Details == nil {
		return "no details\n", nil
	}
	var b strings.Builder
	fmt.Fprintf(&b, "a pod requests %s\n", status.Details.Request)
	for _, n := range status.Details.Nodes {
		fmt.Fprintf(&b, "%d x %s, %s of %s GPUs free: %s\n", n.Count, n.Example, n.FreeGPUs, n.GPUs, n.Obstacle)
	}
	for _, g := range status.Details.NodeGroups {
		fmt.Fprintf(&b, "node group %s, %s GPUs, %s/h: %s\n", g.Name, g.GPUs, g.Price, g.Obstacle)
	}
	return b.String(), nil
}
