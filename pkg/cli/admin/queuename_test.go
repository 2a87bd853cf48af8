package admin

import (
	"os"
	"regexp"
	"testing"
)

func TestQueueWithoutANameIsRefused(t *testing.T) {
	newHome(t)
	const (
		dir   = " ../../../docs/simulate/"
		queue = "{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {}, spec: {resources: {gpu: {quota: 1}}}}"
		want  = "the Queue has no name: set metadata.name"
	)
	for _, text := range []string{queue, "{apiVersion: v1, kind: List, items: [" + queue + "]}"} {
		file := tempFile(t, text)
		prints(t, "check "+file, want)
		prints(t, "plan --no-cluster -f"+dir+"nodepool.yaml -f"+dir+"rayjob.yaml -f "+file, want)
		prints(t, "simulate --trace"+dir+"teams.csv --config"+dir+"config.yaml --queues "+file, want)
	}
	cluster, err := os.ReadFile(dir[1:] + "cluster.json")
	if err != nil {
		t.Fatal(err)
	}
	prints(t, "plan --snapshot "+tempFile(t, regexp.MustCompile(`"name": ?"serving"`).ReplaceAllString(string(cluster), `"name": ""`)), want)
}
