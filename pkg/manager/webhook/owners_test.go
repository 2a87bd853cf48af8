package webhook

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// TestQueueOfOwnersAndTemplates creates a RayJob of a RayCronJob, and a pod of its RayCluster.
func TestQueueOfOwnersAndTemplates(t *testing.T) {
	for name, tt := range map[string]struct{ cronJob, job, worker, want string }{
		"the RayCronJob": {"a", "b", "c", "a"},
		"the RayJob":     {"", "b", "c", "b"},
		"a template":     {"", "", "c", "c"},
		"none":           {"", "", "", "default"},
	} {
		t.Run(name, func(t *testing.T) {
			const object = `{"kind":%q,"metadata":{"uid":"u","labels":{"kai.scheduler/queue":%q},"ownerReferences":%s},"spec":{%s}}`
			groups := `"workerGroupSpecs":[{"template":{"metadata":{"labels":{"kai.scheduler/queue":"` +
				tt.worker + `"}}}}]`
			objects := map[string]string{
				"RayCronJob": fmt.Sprintf(object, "RayCronJob", tt.cronJob, "[]", ""),
				"RayJob": fmt.Sprintf(object, "RayJob", tt.job, owned("RayCronJob", "x", "u", true),
					`"shutdownAfterJobFinishes":true,"rayClusterSpec":{`+groups+`}`),
				"RayCluster": fmt.Sprintf(object, "RayCluster", "", owned("RayJob", "x", "u", true), groups),
			}
			get := func(_ context.Context, kind, _, _ string) (*unstructured.Unstructured, error) {
				o := &unstructured.Unstructured{}
				return o, o.UnmarshalJSON([]byte(objects[kind]))
			}
			s := &SchedulerSetter{SchedulerName: "capmgr", DefaultQueue: "default", GetOwner: get}
			pod := `{"metadata":{"ownerReferences":` + owned("RayCluster", "x", "u", true) + `},"spec":{}}`
			if got, _ := review(t, s.Pods(), pod); !strings.Contains(got, `"kai.scheduler/queue":"`+tt.want+`"`) {
				t.Errorf("got the pod %s, want it in queue %s", got, tt.want)
			}
			suspender := &JobSuspender{DefaultQueue: "default", GetOwner: get,
				StartsSuspended: func(queue string, _ map[string]string) bool { return queue == tt.want }}
			if got, _ := review(t, suspender.RayJobs(), objects["RayJob"]); !strings.Contains(got, `"suspend":true`) {
				t.Errorf("got the RayJob %s, want it suspended as queue %s requires", got, tt.want)
			}
		})
	}
}
