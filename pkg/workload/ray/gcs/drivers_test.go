package gcs

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
	"github.com/capmgr/capmgr/test/fakes/fakegcs"
)

func jobList(jobs ...*autoscalerpb.JobTableData) *autoscalerpb.GetAllJobInfoReply {
	return &autoscalerpb.GetAllJobInfoReply{JobInfoList: jobs}
}

// startDriverPolls returns a head, and a function that polls it once and returns its drivers.
func startDriverPolls(t *testing.T) (*fakegcs.Server, func() demand.Drivers) {
	head := fakegcs.Start()
	t.Cleanup(head.Stop)
	client, err := NewClient(Target{Address: "head"}, head.Dial, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return head, func() demand.Drivers {
		state, err := client.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return state.Drivers
	}
}

func TestDrivers(t *testing.T) {
	running := &autoscalerpb.JobTableData{DriverAddress: &autoscalerpb.Address{NodeId: bytes.Repeat([]byte{0xab}, nodeIDLength)}}
	ended := func(at int64) *autoscalerpb.JobTableData {
		return &autoscalerpb.JobTableData{IsDead: true, EndTime: at}
	}
	in := func(namespace string) *autoscalerpb.JobTableData {
		return &autoscalerpb.JobTableData{Config: &autoscalerpb.JobConfig{RayNamespace: namespace}}
	}
	now := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) // The clock of synctest starts here.
	for name, tt := range map[string]struct {
		reply *autoscalerpb.GetAllJobInfoReply
		want  demand.Drivers
	}{
		"none":           {jobList(), demand.Drivers{Use: snapshot.NotInUse}},
		"two on a node":  {jobList(running, running), demand.Drivers{Use: snapshot.InUse, Nodes: []string{strings.Repeat("ab", nodeIDLength)}}},
		"the dashboard":  {jobList(in("_ray_internal_dashboard")), demand.Drivers{Use: snapshot.NotInUse}},
		"serve run":      {jobList(in("serve")), demand.Drivers{Use: snapshot.InUse}},
		"ended":          {jobList(ended(9000), ended(5000)), demand.Drivers{Use: snapshot.NotInUse, LastEnded: time.Unix(9, 0)}},
		"a wrong clock":  {jobList(ended(math.MaxInt64)), demand.Drivers{Use: snapshot.NotInUse, LastEnded: now}},
		"an error":       {&autoscalerpb.GetAllJobInfoReply{Status: &autoscalerpb.GcsStatus{Code: 5}}, demand.Drivers{}},
		"too many bytes": {jobList(in(strings.Repeat("x", maxMessageSize))), demand.Drivers{}},
		"too many jobs":  {jobList(slices.Repeat([]*autoscalerpb.JobTableData{ended(1)}, maxMessages+1)...), demand.Drivers{}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				head, poll := startDriverPolls(t)
				head.AnswerJobs(tt.reply)
				if diff := cmp.Diff(tt.want, poll()); diff != "" {
					t.Errorf("-want +got:\n%s", diff)
				}
			})
		})
	}
}

func TestDriversAreCurrentBeforeASuspension(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		head, poll := startDriverPolls(t)
		expect := func(when string, status autoscalerpb.NodeStatus, want snapshot.Use) {
			head.Answer(&autoscalerpb.ClusterResourceState{NodeStates: []*autoscalerpb.NodeState{{Status: status}}})
			if got := poll().Use; got != want {
				t.Errorf("%s: got %v, want %v", when, got, want)
			}
		}
		expect("at first", autoscalerpb.NodeStatus_IDLE, snapshot.NotInUse)
		head.AnswerJobs(jobList(&autoscalerpb.JobTableData{}))
		expect("while the cluster has work", autoscalerpb.NodeStatus_RUNNING, snapshot.NotInUse)
		expect("as soon as it is idle", autoscalerpb.NodeStatus_IDLE, snapshot.InUse)
		head.AnswerJobs(jobList())
		expect("just after the driver has left", autoscalerpb.NodeStatus_IDLE, snapshot.InUse)
		time.Sleep(driversInterval)
		expect("later", autoscalerpb.NodeStatus_IDLE, snapshot.NotInUse)
	})
}
