// Command bench runs one scheduling cycle of KAI Scheduler in the same way as KAI's own benchmarks. It reads a topology
// from test/bench/decision as JSON, and prints what the cycle decided and how much processor time it took.
package main

import (
	"encoding/json"
	"flag"
	"log"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/api/pod_status"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/conf_util"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/test_utils"
	"go.uber.org/mock/gomock"
)

type result struct {
	Load, Decide   time.Duration
	Bound, Evicted int
}

func main() {
	limit := flag.Duration("limit", time.Minute, "processor time after which to exit with status 3")
	flag.Parse()
	go func() {
		for range time.Tick(time.Second) {
			if processorTime() > *limit {
				os.Exit(3)
			}
		}
	}()

	var t topology
	if err := json.NewDecoder(os.Stdin).Decode(&t); err != nil {
		log.Fatalf("read topology: %v", err)
	}
	test_utils.InitTestingInfrastructure()
	cycle(&topology{}) // Run an empty cycle first to initialize the libraries.
	if err := json.NewEncoder(os.Stdout).Encode(cycle(&t)); err != nil {
		log.Fatalf("write result: %v", err)
	}
}

func cycle(t *topology) result {
	config, err := conf_util.GetDefaultSchedulerConf()
	if err != nil {
		log.Fatalf("read default configuration: %v", err)
	}
	if t.OnlyReclaim {
		config.Actions = "reclaim"
	}
	actions, err := conf_util.GetActionsFromConfig(config)
	if err != nil {
		log.Fatalf("find actions: %v", err)
	}
	cluster := t.convert()
	runtime.GC()

	began := processorTime()
	session := test_utils.BuildSession(cluster, gomock.NewController(reporter{}))
	loaded := processorTime()
	for _, action := range actions {
		action.Execute(session)
	}
	r := result{Load: loaded - began, Decide: processorTime() - loaded}

	for _, job := range session.ClusterInfo.PodGroupInfos {
		r.Bound += len(job.PodStatusIndex[pod_status.Binding])
		r.Evicted += len(job.PodStatusIndex[pod_status.Releasing])
	}
	return r
}

func processorTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		log.Fatalf("read processor time: %v", err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// reporter ends the program if the mock of KAI's cache gets a call that it does not expect.
type reporter struct{}

func (reporter) Errorf(format string, args ...any) { log.Fatalf(format, args...) }
func (reporter) Fatalf(format string, args ...any) { log.Fatalf(format, args...) }
