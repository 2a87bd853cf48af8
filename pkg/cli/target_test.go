package cli

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/util/version"
)

func TestParseTarget(t *testing.T) {
	for _, args := range []string{"raycluster/a.b", "RayClusters a.b", "rc/a.b", "raycluster.ray.io/a.b"} {
		if got, err := ParseTarget(strings.Fields(args)...); err != nil || got != (Target{Kind: "raycluster", Name: "a.b"}) {
			t.Errorf("%s: got %v, %v", args, got, err)
		}
	}
	for args, want := range map[string]string{"PyTorchJobs/a": "pytorchjob", "CronJob.batch/a": "cronjob.batch",
		"podgroup.scheduling.run.ai/a": "podgroup.scheduling.run.ai"} {
		if got, err := ParseTarget(args); err != nil || got.Kind != want {
			t.Errorf("%s: got %v, %v, want the kind %s", args, got, err, want)
		}
	}
	for _, args := range []string{"", "/train", "pod/", "pod/a pod/b", "pod a b", "daemonset/a", "pod//a", "queue/a/b"} {
		if got, err := ParseTarget(strings.Fields(args)...); err == nil {
			t.Errorf("%q: got %v", args, got)
		}
	}
}

// None of these needs a cluster.
func TestPlugin(t *testing.T) {
	for args, want := range map[string]string{
		"--version":               "capmgr " + version.Get(),
		"doctor --config x":       "in the program capmgr",
		"explain nodegroup/g5":    "in the program capmgr",
		"explain daemonset/x":     "cannot be explained",
		"explain pod/a/x -n b":    "remove the flag",
		"explain pod/x -o xml":    "text or json",
		"explain --help":          "considered\n\nFlags of kubectl:\n      --as ",
		"__complete explain rayc": "raycluster\n:4",
	} {
		out, root := &strings.Builder{}, NewPlugin()
		root.SetArgs(strings.Fields(args))
		root.SetOut(out)
		root.SetErr(out)
		if err := root.ExecuteContext(t.Context()); err != nil {
			out.WriteString(err.Error())
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: got\n%s\nwant %q", args, out, want)
		}
	}
}

func targetOf(t *testing.T, what string) Target {
	target, err := ParseTarget(what)
	if err != nil {
		t.Fatal(err)
	}
	return target
}
