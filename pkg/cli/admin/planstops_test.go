package admin

import (
	"strings"
	"testing"
	"time"
)

// In the example, whisper fills the queue speech until it ends, and train uses up the budget of research.
func TestOnlyLostWorkCountsAsAStop(t *testing.T) {
	p := startExample(t)
	next := job("next", "speech", "4", "1h")
	if out := prints(t, "plan --playground -f "+tempFile(t, next), "when rayjob/default/whisper ends"); strings.Contains(out, "Stops") {
		t.Errorf("got\n%s", out)
	}
	urgent := strings.Replace(next, "labels: {", "labels: {priorityClassName: build, ", 1)
	prints(t, "plan --playground -f "+tempFile(t, urgent), "Stops     rayjob/default/whisper")

	p.press("budget")
	changes := p.advice("tune")
	if last := changes[len(changes)-1]; len(last.Stopped) != 1 || last.Stopped[0].Name != "train" {
		t.Errorf("the last suggestion should stop train, and is %+v", last)
	}
	if lost := changes[len(changes)-1].Lost; lost.Longest < time.Hour || lost.Cost < 11e6 {
		t.Errorf("train has run for hours at $11.34/h, but is said to lose %+v", lost)
	}
}
