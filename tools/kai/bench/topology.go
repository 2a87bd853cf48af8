package main

import (
	"math"

	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/api/pod_status"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/constants"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/test_utils"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/test_utils/jobs_fake"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/test_utils/nodes_fake"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/test_utils/tasks_fake"
	"k8s.io/utils/ptr"
)

// topology mirrors decision.Topology in test/bench, where the fields are documented.
type topology struct {
	Nodes  []string
	Queues []struct {
		Name, Parent  string
		Quota, Weight float64
	}
	Jobs        []job
	OnlyReclaim bool
}

type job struct {
	Name, Queue string
	GPUs        float64
	Min         int32
	Pods        []string
	Ray         bool
}

func (t *topology) convert() test_utils.TestTopologyBasic {
	out := test_utils.TestTopologyBasic{
		Nodes:                    map[string]nodes_fake.TestNodeBasic{},
		DisableDefaultDepartment: true,
		Mocks: &test_utils.TestMock{CacheRequirements: &test_utils.CacheMocking{
			NumberOfCacheBinds:      math.MaxInt,
			NumberOfCacheEvictions:  math.MaxInt,
			NumberOfPipelineActions: math.MaxInt,
		}},
	}
	for _, name := range t.Nodes {
		out.Nodes[name] = nodes_fake.TestNodeBasic{GPUs: 8, CPUMillis: 96, CPUMemory: 768e9} // Despite its name, CPUMillis is in cores.
	}
	for _, q := range t.Queues {
		out.Queues = append(out.Queues, test_utils.TestQueueBasic{
			Name:               q.Name,
			ParentQueue:        q.Parent,
			DeservedGPUs:       q.Quota,
			GPUOverQuotaWeight: q.Weight,
		})
	}
	for _, j := range t.Jobs {
		out.Jobs = append(out.Jobs, j.convert())
	}
	return out
}

func (j job) convert() *jobs_fake.TestJobBasic {
	out := &jobs_fake.TestJobBasic{
		Name:                  j.Name,
		QueueName:             j.Queue,
		Priority:              constants.PriorityTrainNumber,
		RequiredGPUsPerTask:   j.GPUs,
		RequiredCPUsPerTask:   1,
		RequiredMemoryPerTask: 1e9,
		RootSubGroupSet:       jobs_fake.DefaultSubGroup(j.Min),
	}
	for _, node := range j.Pods {
		task := &tasks_fake.TestTaskBasic{State: pod_status.Pending}
		if node != "" {
			task.State, task.NodeName = pod_status.Running, node
		}
		out.Tasks = append(out.Tasks, task)
	}
	if j.Ray {
		head := out.Tasks[0]
		head.RequiredGPUs = ptr.To[int64](0)
		head.PodAffinityLabels = map[string]string{"ray.io/node-type": "head"} // These become the labels of the pod.
	}
	return out
}
