package scenarios

import (
	"fmt"
	"strconv"
)

func autoscalerBootTime(s *scenario, args []string) (_ string, err error) {
	s.world.Autoscaler.BootTime = 0
	if args[0] != "never" {
		s.world.Autoscaler.BootTime, err = parseDuration(args[0])
	}
	return "", err
}

func expectUnschedulable(s *scenario, args []string) (string, error) {
	var names []string
	for _, p := range s.nextPlan().Unschedulable {
		if hasPrefix(p.Name, args[:1]) {
			names = append(names, p.Name)
		}
	}
	if strconv.Itoa(len(names)) != args[1] {
		return "", fmt.Errorf("the autoscaler sees the pods %v", names)
	}
	return "", nil
}
