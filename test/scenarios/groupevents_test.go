package scenarios

import (
	"cmp"
	"errors"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// This file has events for generated clusters, which cannot know what capmgr will have bought or started.

func upgrade(s *scenario, args []string) (string, error) {
	service := store.Get[*rayv1.RayService](s.world.Objects, namespace, args[0])
	if service != nil && service.Status.ActiveServiceStatus.RayClusterName == "" {
		return "the service has never served\n", nil
	}
	return createFile(s, args)
}

func driftAll(s *scenario, args []string) (string, error) {
	return "", s.world.ChangeGroup(args[0], func(g *simulate.Group) {
		for _, i := range g.Instances {
			i.OutdatedAt = cmp.Or(i.OutdatedAt, s.world.Now)
		}
	})
}

func loseNewest(s *scenario, args []string) (string, error) {
	nodes := s.nodesOfGroup(args[0])
	if len(nodes) == 0 {
		return "the group has no node\n", nil
	}
	return lose(s, nodes[len(nodes)-1:])
}

func recoverAll(s *scenario, args []string) (_ string, err error) {
	for _, node := range s.nodesOfGroup(args[0]) {
		err = errors.Join(err, s.world.RecoverNode(node))
	}
	return "", err
}

func (s *scenario) nodesOfGroup(group string) (names []string) {
	for _, n := range s.world.Nodes() {
		if g := s.world.GroupOf(n.Name); g != nil && g.Name == group {
			names = append(names, n.Name)
		}
	}
	return names
}
