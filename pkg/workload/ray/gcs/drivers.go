package gcs

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

const (
	getJobsMethod = "/ray.rpc.JobInfoGcsService/GetAllJobInfo"
	// internalNamespacePrefix identifies Ray's own drivers. The dashboard connects one when the job API or the Serve API is first used,
	// and never disconnects it. Ray's autoscaler ignores drivers by the same rule.
	internalNamespacePrefix = "_ray_internal_"
	// driversInterval is the time between two queries for the drivers of a cluster that cannot be suspended anyway.
	driversInterval = 30 * time.Second
)

// driversAnswer is the result of a query for the drivers.
type driversAnswer struct {
	demand.Drivers
	at time.Time
}

// drivers returns the drivers of the cluster. If the query fails, they are unknown, and the rest of the status remains usable.
//
// Ray cannot leave out the jobs that have ended, so the query gets more expensive as a cluster ages. An answer is therefore reused for a
// while, unless it would allow a suspension.
func (c *Client) drivers(ctx context.Context, hasWork bool) demand.Drivers {
	last := cmp.Or(c.lastDrivers.Load(), &driversAnswer{})
	allowsSuspension := !hasWork && last.Use == snapshot.NotInUse
	if !allowsSuspension && time.Since(last.at) < driversInterval {
		return last.Drivers
	}
	// Without these options, the head would call each driver and read the record of each submitted job.
	request := &autoscalerpb.GetAllJobInfoRequest{SkipSubmissionJobInfoField: true, SkipIsRunningTasksField: true}
	reply := &autoscalerpb.GetAllJobInfoReply{}
	drivers := demand.Drivers{Use: snapshot.UseUnknown, Nodes: last.Nodes}
	if err := c.conn.Invoke(ctx, getJobsMethod, request, reply); err == nil && reply.GetStatus().GetCode() == 0 {
		drivers = readDrivers(reply.GetJobInfoList())
	}
	c.lastDrivers.Store(&driversAnswer{drivers, time.Now()})
	return drivers
}

func readDrivers(jobs []*autoscalerpb.JobTableData) demand.Drivers {
	drivers := demand.Drivers{Use: snapshot.NotInUse}
	var lastEnded int64
	for _, job := range jobs {
		switch {
		case strings.HasPrefix(job.GetConfig().GetRayNamespace(), internalNamespacePrefix):
		case job.GetIsDead():
			lastEnded = max(lastEnded, job.GetEndTime())
		default:
			drivers.Use = snapshot.InUse
			if node := job.GetDriverAddress().GetNodeId(); len(node) == nodeIDLength {
				drivers.Nodes = append(drivers.Nodes, hex.EncodeToString(node))
			}
		}
	}
	slices.Sort(drivers.Nodes)
	drivers.Nodes = slices.Clone(slices.Compact(drivers.Nodes))
	if lastEnded > 0 { // A time in the far future would overflow the timers that depend on it.
		drivers.LastEnded = time.UnixMilli(min(lastEnded, time.Now().UnixMilli()))
	}
	return drivers
}
