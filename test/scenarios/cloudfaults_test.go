package scenarios

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/test/judge"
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
		g := s.world.Groups[name]
		if g.QuotaRoom = nil; quota == 0 {
			continue
		}
		g.QuotaRoom = func() int {
			left := quota
			for other, each := range vcpus {
				left -= each * int64(len(s.world.Groups[other].Instances))
			}
			return int(max(0, left) / needed)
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

// onSale tells the judge what a launch in a group would yield.
func (s *scenario) onSale(group string) judge.Sale {
	g := s.world.Groups[group]
	sale := judge.Sale{Nodes: math.MaxInt, MilliCPU: g.Shape.MilliCPU, Memory: g.Shape.Memory}
	zones := g.Zones
	if len(zones) == 0 {
		zones = []string{g.Zone}
	}
	works := func(zone string) bool { return !slices.Contains(g.CutOffZones, zone) && !g.Refuses(zone, s.world.Now) }
	isUsual := g.LaunchError == nil && g.ListError == nil && g.Daemons == nil && len(g.Reservations) == 0 && s.bootTimes[group] <= 10*time.Minute
	if !isUsual || !slices.ContainsFunc(zones, works) {
		sale.Nodes = 0
	} else if g.QuotaRoom != nil {
		sale.Nodes = g.QuotaRoom()
	}
	return sale
}
