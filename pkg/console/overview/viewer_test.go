package overview_test

import (
	"encoding/json"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"unicode"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// TestHiddenNames: for a viewer who may list nothing, no text and no command of the overview names a queue, a node or a
// workload.
func TestHiddenNames(t *testing.T) {
	nothing := overview.Viewer{Namespaces: func(string) bool { return false }}
	for _, incident := range incidents.All() {
		in := incident.Stage()
		text, err := json.Marshal(overview.Of(in).For(nothing))
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, q := range in.Snapshot.Queues {
			names = append(names, q.Name)
		}
		for _, n := range in.Snapshot.Nodes {
			names = append(names, n.Name)
		}
		for _, g := range in.Snapshot.Gangs {
			names = append(names, g.Name)
		}
		for _, name := range names {
			at := regexp.MustCompile(`[^a-z0-9.-]` + regexp.QuoteMeta(name) + `[^a-z0-9.-]`).FindIndex(text)
			if at != nil {
				t.Errorf("%s: the overview names %s: %s",
					incident.Name, name, text[max(0, at[0]-100):min(len(text), at[1]+60)])
			}
		}
	}
}

// TestTextsOfTeams: a team that may change nothing reads whole sentences about its own work, and no commands.
func TestTextsOfTeams(t *testing.T) {
	team := overview.Viewer{Namespaces: func(namespace string) bool { return namespace == "speech" },
		May: func(overview.Permission) bool { return false }}
	wrong := regexp.MustCompile(
		`^a |^\.|\. ?$|\. \.|[Qq]ueue another|[Nn]ode a node|vision|detector|12xlarge-b|kubectl`)
	for _, incident := range append(incidents.All(), incidents.Incident{Name: "large", Stage: incidents.Large}) {
		o := overview.Of(incident.Stage()).For(team)
		texts := []overview.Text{o.Headline, o.Detail}
		for _, p := range o.Problems {
			texts = append(texts, p.Cause, p.Effect, p.Help, p.Command, p.Action)
		}
		t.Logf("%s: %q", incident.Name, texts)
		for _, text := range texts {
			if wrong.MatchString(text.String()) {
				t.Errorf("%s: %s", incident.Name, text)
			}
		}
		if o.Hidden.Namespaces == 0 {
			t.Errorf("%s: the namespace vision is not counted as hidden", incident.Name)
		}
	}
}

// TestCommandsDestroyNothing: a command that is copied without much thought stops no work.
func TestCommandsDestroyNothing(t *testing.T) {
	destructive := regexp.MustCompile(`\b(delete|drain|patch pdb)\b`)
	unmanaged := incidents.Named("webhook-without-certificate")
	unmanaged.WebhookError = ""
	problems := overview.Of(unmanaged).Problems
	for _, incident := range incidents.All() {
		problems = append(problems, overview.Of(incident.Stage()).Problems...)
	}
	for _, p := range problems {
		if destructive.MatchString(p.Command.String()) {
			t.Errorf("%s: %s", p.Cause, p.Command)
		}
	}
}

// FuzzCommandsWithGroupNames: the API server accepts any name for a worker group. A command has it as text within one
// argument, or there is no command.
func FuzzCommandsWithGroupNames(f *testing.F) {
	for _, name := range []string{"gpu", "$(echo x)", "a'; echo x; '", "\x1b[201~x", "a\rb", "\u202egpu", "é *"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		in := incidents.Named("gitops-conflict")
		for _, g := range in.Snapshot.Gangs {
			g.Ray.FieldConflictManager, g.Groups[1].Name = "helm", name
		}
		command := overview.Of(in).Problems[0].Command.String()
		if strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
			if command != "" {
				t.Errorf("got %q", command)
			}
			return
		}
		shell := exec.CommandContext(t.Context(), "sh", "-c", `kubectl() { printf '%s' "$# $7"; }; `+command)
		shell.Dir = t.TempDir()
		if got, err := shell.Output(); err != nil || string(got) != "7 capmgr.io/desired-replicas="+name+"=6" {
			t.Errorf("%s: got %q, %v", command, got, err)
		}
	})
}
