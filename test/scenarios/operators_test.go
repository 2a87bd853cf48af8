package scenarios

import (
	"fmt"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

func expectBound(s *scenario, args []string) (string, error) {
	n := 0
	for _, p := range s.world.Pods() {
		if strings.HasPrefix(p.Name, args[0]) && p.Spec.NodeName != "" && p.DeletionTimestamp == nil &&
			p.Status.Phase == corev1.PodRunning {
			n++
		}
	}
	if strconv.Itoa(n) != args[1] {
		return "", fmt.Errorf("%d pods named %s* have a node", n, args[0])
	}
	return "", nil
}
