package state_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
)

// buffer adds a CapacityBuffer of queue q with a spec.
func (c *testCluster) buffer(spec string) {
	c.t.Helper()
	u := &unstructured.Unstructured{}
	err := yaml.Unmarshal(
		[]byte("{metadata: {namespace: ml, name: spare, uid: spare-uid, labels: {kai.scheduler/queue: q}}, spec: {"+
			spec+"}}"), &u.Object)
	if err != nil {
		c.t.Fatal(err)
	}
	c.CapacityBuffers().OnAdd(u, false)
}

func TestCapacityBuffers(t *testing.T) {
	const strategy = "provisioningStrategy: capmgr.io/active-capacity, "
	for name, test := range map[string]struct {
		spec    string
		pods    int    // pods is -1 if the buffer is ignored.
		invalid string // invalid is a part of the expected message.
	}{
		"replicas": {strategy + "podTemplateRef: {name: worker}, replicas: 3", 3, ""},
		"limits": {
			strategy + "podTemplateRef: {name: worker}, limits: {cpu: 9, memory: 100Gi}", 4, "",
		},
		"replicas above the limits": {
			strategy + "podTemplateRef: {name: worker}, replicas: 3, limits: {cpu: 5}", 2, "",
		},
		"limits of other resources": {strategy + "podTemplateRef: {name: worker}, limits: {nvidia.com/gpu: 2}",
			0, "limits for a resource that the pods request"},
		"too many": {strategy + "podTemplateRef: {name: worker}, replicas: 1000000",
			0, "more than 1000"},
		"missing PodTemplate": {strategy + "podTemplateRef: {name: other}, replicas: 3",
			0, "the PodTemplate other does not exist"},
		"percentage": {
			strategy + "scalableRef: {apiGroup: apps, kind: StatefulSet, name: db}, percentage: 34", 2, "",
		},
		"larger number beside a percentage": {
			strategy + "scalableRef: {apiGroup: apps, kind: StatefulSet, name: db}, percentage: 34, replicas: 5", 5, "",
		},
		"StatefulSet without pods": {
			strategy + "scalableRef: {apiGroup: apps, kind: StatefulSet, name: none}, replicas: 5", 0, "has no pods",
		},
		"unsupported kind": {
			strategy + "scalableRef: {apiGroup: batch, kind: Job, name: db}, replicas: 5", 0, "Job is not supported",
		},
		"no pods": {strategy + "replicas: 5", 0, "podTemplateRef or scalableRef is required"},
		"strategy of Cluster Autoscaler": {
			"provisioningStrategy: buffer.x-k8s.io/active-capacity, podTemplateRef: {name: worker}, replicas: 3",
			-1, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.PodTemplates().OnAdd(&corev1.PodTemplate{
				ObjectMeta: meta("worker", nil, ""), Template: template("2"),
			}, false)
			db := app("db", nil, "", v1alpha1.QueueLabel, "q")
			c.Owners(state.StatefulSet).OnAdd(db, false)
			for _, pod := range []string{"db-0", "db-1", "db-2", "db-3"} {
				c.replica(pod, db, state.StatefulSet)
			}
			c.buffer(test.spec)
			c.Advance(c.now)
			buffers := c.Snapshot().Buffers
			if test.pods < 0 {
				if len(buffers) != 0 {
					t.Errorf("got %+v, want none", buffers[0])
				}
				return
			}
			b := buffers[0]
			if b.Queue != "q" || !strings.Contains(b.Invalid, test.invalid) ||
				(b.Invalid == "") != (test.invalid == "") {
				t.Fatalf("got queue %q, invalid %q, want q and %q", b.Queue, b.Invalid, test.invalid)
			}
			if b.Invalid != "" {
				return
			}
			grp := b.Groups[0]
			if grp.Desired != test.pods || grp.Template.Request.MilliCPU != 2000 || grp.Template.Exists() {
				t.Errorf("got %d pods like %+v, want %d with 2 CPUs", grp.Desired, grp.Template, test.pods)
			}
		})
	}
}
