// Package yardstick asks Cluster Autoscaler's simulator the questions that capmgr answers, for comparison. The
// simulator runs in a program of its own, see tools/yardstick.
package yardstick

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/test/framework/localcluster"
)

// Demand is gangs of pods, and the node groups that nodes can be added to.
type Demand struct {
	NodeGroups []NodeGroup
	Gangs      [][][]*corev1.Pod // per gang, its groups of equal pods
}

// NodeGroup is a node group of any size.
type NodeGroup struct {
	Template *corev1.Node
	Price    float64 // of a node, in dollars per hour
}

// Estimated is the cheapest nodes for all gangs.
type Estimated struct {
	Nodes         int
	Price         float64 // of all nodes, in dollars per hour
	ProcessorTime time.Duration
}

// Estimate asks Cluster Autoscaler's estimator for each group of equal pods. It fails when no node group fits some.
func Estimate(d Demand) (out Estimated, err error) { return out, ask("estimate", d, &out) }

// ask runs the program once.
func ask(command string, request, response any) error {
	program, err := localcluster.Program("yardstick")
	if err != nil {
		return err
	}
	in, err := json.Marshal(request)
	if err != nil {
		return fmt.Errorf("encode the request to yardstick %s: %w", command, err)
	}
	cmd := exec.Command(program, command)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(in), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("run yardstick %s: %w", command, err)
	}
	if err := json.Unmarshal(out, response); err != nil {
		return fmt.Errorf("decode the response of yardstick %s: %w", command, err)
	}
	return nil
}
