package scenarios

import (
	"fmt"

	"github.com/capmgr/capmgr/pkg/cli/config"
)

// configure restarts the manager with another configuration, as an upgrade of the chart does.
func configure(s *scenario, args []string) (string, error) {
	data, ok := s.files[args[0]]
	if !ok {
		return "", fmt.Errorf("the scenario has no file %s", args[0])
	}
	c, err := config.Decode(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", args[0], err)
	}
	for _, g := range c.NodeGroups {
		if s.world.Groups[g.Name] == nil {
			return "", fmt.Errorf("%s: the cloud has no node group %s", args[0], g.Name)
		}
	}
	s.world.Config = c
	s.world.Restart()
	return "", nil
}
