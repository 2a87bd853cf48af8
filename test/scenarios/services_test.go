package scenarios

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// This file has the events for services, and for the nodes that grow old under them.

func rollOut(s *scenario, _ []string) (string, error) {
	s.world.CompletesRollouts = true
	return "", nil
}

func install(s *scenario, _ []string) (string, error) {
	saved := s.world.Stop()
	saved.InstalledAt = s.world.Now
	if s.guarantees != nil {
		s.guarantees.Install(s.world.Now)
	}
	s.world.TakeOver(saved)
	return "", nil
}

func drift(s *scenario, nodes []string) (string, error) {
	for _, node := range nodes {
		g := s.world.GroupOf(node)
		if g == nil {
			return "", fmt.Errorf("%s belongs to no node group", node)
		}
		if err := s.world.ChangeGroup(g.Name, func(g *simulate.Group) { g.Instance("i-" + node).OutdatedAt = s.world.Now }); err != nil {
			return "", err
		}
	}
	return "", nil
}

func expectOn(s *scenario, args []string) (string, error) {
	n := 0
	for _, p := range s.world.Pods() {
		if strings.HasPrefix(p.Name, args[0]) && strings.HasPrefix(p.Spec.NodeName, args[1]) && p.DeletionTimestamp == nil {
			n++
		}
	}
	if strconv.Itoa(n) != args[2] {
		return "", fmt.Errorf("%d pods named %s* run on %s*", n, args[0], args[1])
	}
	return "", nil
}

func expectProtected(s *scenario, args []string) (string, error) {
	n := 0
	for _, p := range s.world.Pods() {
		if strings.HasPrefix(p.Name, args[0]) && snapshot.ForbidsDisruption(p) {
			n++
		}
	}
	if strconv.Itoa(n) != args[1] {
		return "", fmt.Errorf("%d pods named %s* are protected", n, args[0])
	}
	return "", nil
}

func setDisruption(s *scenario, args []string) (string, error) {
	policy := &cloud.DisruptionPolicy{NodePool: "gpu"}
	if _, err := fmt.Sscan(strings.Join(args[1:], " "), &policy.Outdated, &policy.Expensive); err != nil {
		return "", err
	}
	if slices.Contains(args, "rounded") {
		policy.OutdatedJob, policy.ExpensiveJob = math.MaxInt, math.MaxInt
	}
	return "", s.world.ChangeGroup(args[0], func(g *simulate.Group) { g.Disruption = policy })
}

// readyPods is how many pods whose names have a prefix must be ready at all times.
type readyPods struct {
	prefix string
	least  int
}

func keepReady(s *scenario, args []string) (string, error) {
	least, err := strconv.Atoi(args[1])
	s.readyPods = readyPods{args[0], least}
	return "", err
}

func (r readyPods) check(s *snapshot.Snapshot) error {
	ready := 0
	for _, g := range s.Gangs {
		for _, p := range g.Members {
			if strings.HasPrefix(p.Name, r.prefix) && p.Ready && !p.Terminating {
				ready++
			}
		}
	}
	if ready < r.least {
		return fmt.Errorf("only %d pods named %s* are ready", ready, r.prefix)
	}
	return nil
}
