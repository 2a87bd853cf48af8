package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestCheck(t *testing.T) {
	invalid := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(invalid,
		[]byte("apiVersion: capmgr.io/v1alpha1\nkind: Configuration\nnodeGroups: [{name: g5, maxNodes: -1}]\n"),
		0o600); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		"../../deploy/eks/config.yaml":                 "../../deploy/eks/config.yaml is valid",
		"../../deploy/eks/terraform/tests/config.yaml": "is valid", // an output of the Terraform module
		invalid:        "nodeGroups[0].maxNodes: ",
		"missing.yaml": "read configuration: open missing.yaml",

		"../../docs/simulate/teams.yaml":  "checked 2 Queues",
		"../../docs/simulate/rayjob.yaml": "checked 1 RayJob",
	} {
		cmd, out := NewRoot(nil), &strings.Builder{}
		cmd.SetOut(out)
		cmd.SetArgs([]string{"check", file})
		if err := cmd.ExecuteContext(t.Context()); err != nil {
			out.WriteString(err.Error())
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("check %s: got %q, want %q", file, out, want)
		}
	}
}

func TestCheckWarnsAboutRareSettings(t *testing.T) {
	const pool = "webhook: {}\ndefaultQueue: default\ndefaults: {scaling: {}}\n" +
		"nodeGroups: [{name: gpu, provider: karpenter, karpenter: {nodePool: gpu}}]\n"
	for settings, want := range map[string]string{
		pool:                                 "only the NodePool limits",
		pool + "limits: {maxHourlyCost: 9}":  "",
		"webhook: {}\ndefaultQueue: default": "",
		"webhook: null\ndefaultQueue: ''":    "",
		"defaultQueue: default":              "without webhook",
		"webhook:\ndefaultQueue: default":    "without webhook",
		"webhook: {}":                        "without defaultQueue",
		pool + "limits: {maxNodes: 9}\nqueues: {nlp: {scaling: {minGPUs: 1}}}": "",
	} {
		file := filepath.Join(t.TempDir(), "config.yaml")
		text := "apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n" + settings
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd, warnings := NewRoot(nil), &strings.Builder{}
		cmd.SetOut(io.Discard)
		cmd.SetErr(warnings)
		cmd.SetArgs([]string{"check", file})
		err := cmd.ExecuteContext(t.Context())
		if got := warnings.String(); err != nil || (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: got the warnings %q and the error %v, want %q", settings, got, err, want)
		}
	}
}

func TestCheckTakesFilesAsPlanDoes(t *testing.T) {
	const queue = "{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: NAME}}"
	t.Chdir(t.TempDir())
	err := os.CopyFS("all", fstest.MapFS{
		"a.yaml":       {Data: []byte(strings.Replace(queue, "NAME", "a", 1))},
		"notes.txt":    {Data: []byte("not a manifest")},
		"below/b.yaml": {Data: []byte(strings.Replace(queue, "NAME", "b", 1))},
	})
	if err != nil {
		t.Fatal(err)
	}
	const a, b = "all/a.yaml: checked 1 Queue: a\n", "all/below/b.yaml: checked 1 Queue: b\n"
	for args, want := range map[string]string{
		"-f all":                        a,
		"-f all -R":                     a + b,
		"all/a.yaml -f all/below":       a + b,
		"-f -":                          "standard input: checked 1 Queue: c\n",
		"-f missing.yaml -f all/a.yaml": a + "read configuration: open missing.yaml: no such file or directory",
		"":                              "pass the file to check, as an argument or with --filename",
	} {
		cmd, out := NewRoot(nil), &strings.Builder{}
		cmd.SetIn(strings.NewReader(strings.Replace(queue, "NAME", "c", 1)))
		cmd.SetOut(out)
		cmd.SetErr(io.Discard)
		cmd.SetArgs(strings.Fields("check " + args))
		if err := cmd.ExecuteContext(t.Context()); err != nil {
			out.WriteString(err.Error())
		}
		if out.String() != want {
			t.Errorf("check %s: got %q, want %q", args, out, want)
		}
	}
}
