// Command yardstick runs Cluster Autoscaler's own simulator, so that its results can be compared with capmgr's
// decisions.
//
//	yardstick estimate <gangs.json     finds the cheapest nodes for gangs of pods
//
// It is a separate program in its own module, because Cluster Autoscaler 1.33 compiles only with the scheduler from
// Kubernetes 1.33. The package test/bench/yardstick runs it, and declares the same types.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/autoscaler/cluster-autoscaler/simulator/clustersnapshot/predicate"
	"k8s.io/autoscaler/cluster-autoscaler/simulator/clustersnapshot/store"
	"k8s.io/autoscaler/cluster-autoscaler/simulator/framework"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "yardstick:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 1 || args[0] != "estimate" {
		return errors.New("usage: yardstick estimate")
	}
	return answer(estimate)
}

// answer reads a request from standard input and writes the response to standard output.
func answer[Request, Response any](respond func(Request) (Response, error)) error {
	var request Request
	if err := json.NewDecoder(os.Stdin).Decode(&request); err != nil {
		return fmt.Errorf("read the request: %w", err)
	}
	response, err := respond(request)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(response)
}

// newSnapshot builds Cluster Autoscaler's snapshot of a cluster.
func newSnapshot(nodes []*corev1.Node, pods []*corev1.Pod) (*predicate.PredicateSnapshot, error) {
	handle, err := framework.NewHandle(informers.NewSharedInformerFactory(fake.NewClientset(), 0), nil, false)
	if err != nil {
		return nil, fmt.Errorf("build the scheduler framework: %w", err)
	}
	snapshot := predicate.NewPredicateSnapshot(store.NewDeltaSnapshotStore(16), handle, false)
	if err := snapshot.SetClusterState(nodes, pods, nil); err != nil {
		return nil, fmt.Errorf("set the cluster state: %w", err)
	}
	return snapshot, nil
}

// processorTime returns the processor time that all threads of this process have used.
func processorTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return 0 // Getrusage cannot fail for the calling process.
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
