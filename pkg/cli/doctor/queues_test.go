package doctor

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

func TestMistakesInQueues(t *testing.T) {
	for _, c := range []struct {
		queue, message string
		severity       Severity
	}{
		{"metadata: {annotations: {capmgr.io/scaling: '{maxHourlyCosts: 10}'}}", "did you mean maxHourlyCost?", Error},
		{"metadata: {annotations: {capmgr.io/max-monthly-cost: $100}}", "dollar sign", Error},
		{"metadata: {annotations: {capmgr.io/gpu-models: '{H10: {quota: 8}}'}}", "did you mean H100?", Error},
		{"metadata: {annotations: {capmgr.io/scalling: '{maxGPUs: 1}'}}", "did you mean capmgr.io/scaling?", Warning},
		{`metadata: {annotations: {capmgr.io/paused: "up\e\ngrade"}}`, `it is paused, so it starts no new work: "up grade"`, Info},
		{`spec: {parentQueue: "a\nb"}`, `its parent "a\nb" does not exist`, Error},
		{"spec: {parentQueue: research, resources: {gpu: {quota: 100}}}", "quota of 100 GPUs cannot be guaranteed", Warning},
		{"spec: {parentQueue: research, resources: {gpu: {quota: 8}}}", "add up to 16 GPUs", Info},
	} {
		queues := map[string]*queuev2.Queue{}
		for name, text := range map[string]string{
			"research": "spec: {resources: {gpu: {limit: 12}}}",
			"nlp":      "spec: {parentQueue: research, resources: {gpu: {quota: 8}}}",
			"vision":   c.queue,
		} {
			queues[name] = &queuev2.Queue{}
			if err := yaml.Unmarshal([]byte(text), queues[name]); err != nil {
				t.Fatal(err)
			}
			queues[name].Name = name
		}
		found := MistakesInQueues(queues)
		if last := len(found) - 1; last < 0 || found[last].Severity != c.severity || !strings.Contains(found[last].Message, c.message) {
			t.Errorf("%s: got %+v, want %q", c.queue, found, c.message)
		}
	}
}

func TestReportSaysWhereFilesAre(t *testing.T) {
	for remedy, want := range map[string]bool{
		applyCRD: true,
		"See https://github.com/capmgr/capmgr/blob/main/docs/nodes/auto-scaling-groups.md": false,
		"kubectl -n capmgr-system logs deploy/capmgr":                                      false,
	} {
		var out strings.Builder
		Fprint(&out, Report{Findings: []Finding{{Remedy: remedy}}})
		if strings.Contains(out.String(), "git clone") != want {
			t.Errorf("got\n%s", &out)
		}
	}
}
