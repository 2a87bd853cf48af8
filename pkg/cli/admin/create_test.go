package admin

import (
	"io"
	"strings"
	"testing"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/cli/playground"
)

func TestCreateQueueChecksItsFlags(t *testing.T) {
	for args, want := range map[string]string{
		"nlp":                               "pass --gpus",
		"NLP --gpus 8":                      "lower case",
		"nlp --gpus -1":                     "--gpus must be 0 or more",
		"nlp --gpus 8 --gpu-limit 4":        "--gpu-limit must be at least --gpus",
		"nlp --gpus 8 --max-hourly-cost $5": "dollar sign",
		"nlp --gpus 8 --max-monthly-cost 500 --max-hourly-cost 5": "max-monthly-cost: \"500.00\"\n    capmgr.io/scaling: '{maxHourlyCost: 5.00}'",
		"nlp --gpus 8 --users a,,b":                               "empty name",
		"nlp --gpus 8 --users a --priority-classes inference":     "- inference\n  resources:\n  - priorityclasses",
		"nlp --gpus 8 --priority-classes inference":               "needs --users",
		"nlp --gpus 8 --namespaces a,b":                           "allowed-namespaces: a,b\n    capmgr.io/namespace-default: \"true\"",
		"nlp --gpus 8 --namespaces a,,b":                          "must list names of namespaces",
		"nlp --gpus 8 --namespaces=":                              "must list names of namespaces",
		"nlp --gpus 8 --parent nlp":                               "its own parent",
		"nlp --gpus 8":                                            "gpu:\n      limit: 8\n      overQuotaWeight: 1\n      quota: 8\n",
	} {
		prints(t, "create queue --dry-run=client "+args, want)
	}
}

func TestCreateQueueRefusesAClaimedNamespace(t *testing.T) {
	vision := queueOptions{name: "vision", namespaces: []string{"a", "b"}}
	queues := map[string]*queuev2.Queue{"vision": vision.queue()}
	if err := vision.checkClaims(queues); err != nil {
		t.Errorf("a queue conflicts with itself: %v", err)
	}
	err := queueOptions{name: "nlp", namespaces: []string{"b"}}.checkClaims(queues)
	if err == nil || !strings.Contains(err.Error(), "vision and nlp") {
		t.Errorf("got %v, want the names of both queues", err)
	}
}

func TestCreateQueueWarnsIfItsBudgetBuysNothing(t *testing.T) {
	const kind = " --config ../../../deploy/kind/config.yaml"
	for args, want := range map[string]string{
		"nlp --max-monthly-cost 5000" + kind: "defaults.scaling.maxGPUs in the configuration is 0. To replace the defaults, give the queue " +
			"a limit of its own: kubectl annotate queues.scheduling.run.ai nlp capmgr.io/scaling='{maxGPUs: 8}'",
		"nlp --max-hourly-cost 1" + kind: "maxHourlyCost in the annotation capmgr.io/scaling of queue nlp is 1.00, but the cheapest " +
			"node, from node group g5-xlarge, costs 1.006 dollars per hour",
		"nlp --max-hourly-cost 1.006" + kind:                      "pay for nodes with only 1",
		"nlp --max-hourly-cost 0" + kind:                          "maxHourlyCost in the annotation capmgr.io/scaling of queue nlp is 0",
		"nlp --max-monthly-cost 5000 --max-hourly-cost 20" + kind: "",
		"team-a --max-monthly-cost 5000" + kind:                   "",
		"team-b --max-monthly-cost 5000" + kind:                   "fewer than the 8 GPUs that queue team-b is guaranteed",
		"nlp" + kind:                                              "",
	} {
		warnings, root := &strings.Builder{}, NewCommand()
		root.SetArgs(strings.Fields("create queue --dry-run=client --gpus 8 " + args))
		root.SetOut(io.Discard)
		root.SetErr(warnings)
		if err := root.ExecuteContext(t.Context()); err != nil || !strings.Contains(warnings.String(), want) || want == "" && warnings.Len() > 0 {
			t.Errorf("%s: got %v and the warnings %q, want %q", args, err, warnings, want)
		}
	}
}

func TestCreateQueueSaysThatUsersRestrictsNobody(t *testing.T) {
	for args, want := range map[string]bool{"--users a": true, "--users a --namespaces a": false, "": false} {
		notes, root := &strings.Builder{}, NewCommand()
		root.SetArgs(strings.Fields("create queue nlp --dry-run=client --gpus 8 " + args))
		root.SetOut(io.Discard)
		root.SetErr(notes)
		if err := root.ExecuteContext(t.Context()); err != nil || strings.Contains(notes.String(), "others can use the queue too") != want {
			t.Errorf("%q: got %v and the notes %q", args, err, notes)
		}
	}
}

func TestExplainQueueNamesALimitOfZero(t *testing.T) {
	p := startPlayground(t, playground.Options{})
	p.edit("queues.yaml", "maxHourlyCost: 6", "maxGPUs: 0")
	prints(t, "explain --playground queue/serving",
		"No nodes are bought for it: maxGPUs in the annotation capmgr.io/scaling of queue serving is 0")
}

func TestCreateQueueWithGPUModels(t *testing.T) {
	for value, want := range map[string]string{
		"{h100: {quota: 8, limit: 16}, T4: {limit: 0.5}}": "capmgr.io/gpu-models: '{H100: {quota: 8, limit: 16}, T4: {limit: 0.5}}'",
		"{H10: {quota: 8}}":            "did you mean H100?",
		"H100=8":                       "{H100: {quota: 8, limit: 16}}",
		"{H100: {quota: 9}}":           "must be at most --gpus",
		"{H100: {quota: 8, limit: 4}}": "must be at least its quota",
	} {
		out, root := &strings.Builder{}, NewCommand()
		root.SetArgs([]string{"create", "queue", "nlp", "--dry-run=client", "--gpus=8", "--gpu-models", value})
		root.SetOut(out)
		if err := root.ExecuteContext(t.Context()); err != nil {
			out.WriteString(err.Error())
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: got %s, want %q", value, out, want)
		}
	}
}
