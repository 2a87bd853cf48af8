package overview_test

import (
	"encoding/json"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"unicode"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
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
		texts := []message.Spans{o.Headline, o.Detail}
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

// A team shares a queue with a workload of a custom kind, whose name has a digit. That workload has evicted the team's
// work, from a queue and on a node that have both been deleted since.
func TestCustomKindsAndDeletedObjectsAreHidden(t *testing.T) {
	s := incidents.Named("queue-at-limit").Snapshot
	var secret, own *snapshot.Gang
	for _, g := range s.Gangs {
		switch {
		case g.Queue == "speech" && g.Members[0].Node != "":
			g.Kind, g.Namespace, g.Name, g.Ray = "H2OCluster", "secret-team", "secret-"+g.Name, snapshot.RayWorkload{}
			for _, p := range g.Members {
				p.Namespace = g.Namespace
			}
			secret = g
		case g.Queue == "speech":
			own = g
		}
	}
	own.PreemptedFor = "h2ocluster/secret-team/secret-gone"
	in := incidents.Decide(s)
	past := *secret
	past.Queue = "secret-queue"
	pods := []plan.PodRef{{UID: "1"}}
	in.Plan.Steps = []plan.Step{
		plan.Evict{Gang: own.Ref(), Pods: pods, Reason: explain.ForPreemptor(&gang.Info{Gang: &past}, "")},
		plan.Suspend{Object: own.Ref(), Reason: message.Format("because of %s", message.Queue(past.Queue))},
		plan.Evict{Gang: secret.Ref(), Pods: pods, Beneficiary: own.Ref()},
		plan.TerminateNode{Node: "secret-node", Reason: message.Plain("idle")},
	}
	in.History.Add(in)

	everything := func(v overview.Viewer) string {
		text, err := json.Marshal([]any{
			overview.Of(in).For(v), overview.Activity(in, v), overview.Workloads(in, v), overview.QueueOf(in, v, "speech"),
			overview.WorkloadOf(in, v, own.Namespace, own.Kind, own.Name), overview.FullerStatus(in, v, own.Ref().Object()),
		})
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	team := overview.Viewer{Namespaces: func(namespace string) bool { return namespace == own.Namespace }}
	if text := everything(team); strings.Contains(text, "secret") || !strings.Contains(text, message.OtherWorkload) {
		t.Errorf("the team reads %s", text)
	}
	text := everything(overview.Administrator())
	for _, name := range []string{secret.Ref().String(), "secret-gone", "secret-queue", "secret-node"} {
		if !strings.Contains(text, name) {
			t.Errorf("an administrator does not read %s", name)
		}
	}
}
