package scenarios

import (
	"slices"
	"strconv"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// This file has the events for faults that affect several node groups at once.

func init() { //nolint:gochecknoinits // The events stay beside their functions.
	addEvent("vcpu-quota", 1, "N: the account may run N vCPUs of on-demand G instances; 0 lifts the quota", setVCPUQuota)
	addEvent("cut-off-zone", 1, "ZONE: its instances no longer join the cluster during pass", cutOffZone(true))
	addEvent("reconnect-zone", 1, "ZONE: its instances join the cluster again", cutOffZone(false))
}

func addEvent(name string, args int, usage string, do event) {
	e := events[name]
	e.args, e.usage, e.do = args, usage, do
	events[name] = e
}

func setVCPUQuota(s *scenario, args []string) (string, error) {
	quota, err := strconv.ParseInt(args[0], 10, 64)
	if err != nil {
		return "", err
	}
	vcpus := map[string]int64{}
	for name, g := range s.world.Groups {
		if t, _ := catalog.Lookup(g.InstanceType); catalog.QuotaOf(g.InstanceType) == "G and VT" && g.CapacityType != "spot" {
			vcpus[name] = t.VCPUs
		}
	}
	for name, needed := range vcpus {
		s.world.Groups[name].ExceedsQuota = func() bool {
			total := needed
			for other, each := range vcpus {
				total += each * int64(len(s.world.Groups[other].Instances))
			}
			return quota > 0 && total > quota
		}
	}
	return "", nil
}

func cutOffZone(isCutOff bool) event {
	return func(s *scenario, args []string) (string, error) {
		for _, g := range s.world.Groups {
			if g.CutOffZones = slices.DeleteFunc(g.CutOffZones, func(zone string) bool { return zone == args[0] }); isCutOff {
				g.CutOffZones = append(g.CutOffZones, args[0])
			}
		}
		return "", nil
	}
}
