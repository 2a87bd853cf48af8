package web_test

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func TestJobWithoutPodsIsListedForItsNamespace(t *testing.T) {
	job := &snapshot.Gang{
		APIVersion: "batch/v1", Kind: "Job", Namespace: "speech", Name: "no-account", UID: "uid", Queue: "speech",
		Created: incidents.Now.Add(-time.Hour), Groups: []snapshot.Subgroup{{Name: "job", Min: 2, Desired: 2}},
	}
	job.ID = job.Ref().GangID()
	for _, namespace := range []string{"speech", "vision"} {
		in := incidents.Healthy()
		gangs := len(in.Snapshot.Gangs)
		s, url := start(t, in, func(name string) bool { return name == namespace })
		s.PodlessWorkloads = func(time.Time) []*snapshot.Gang { return []*snapshot.Gang{job} }
		s.Record(in.Snapshot, in.Plan)
		for path, text := range map[string]string{
			"/ui/overview.json":                   `"reason":"GangIncomplete"`,
			"/ui/":                                "no-account",
			"/ui/workloads/":                      "no-account",
			"/ui/workloads/speech/job/no-account": "missing ServiceAccount",
		} {
			if _, body := get(t, url+path); strings.Contains(body, text) != (namespace == job.Namespace) {
				t.Errorf("%s for namespace %s: %s", path, namespace, body)
			}
		}
		if len(in.Snapshot.Gangs) != gangs || len(in.Plan.Statuses) != gangs {
			t.Error("the snapshot or the plan of the scheduler was changed")
		}
	}
}
