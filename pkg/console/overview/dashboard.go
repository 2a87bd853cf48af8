package overview

import (
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// DashboardPort is the default port of Ray's dashboard, and the local port to which it is forwarded.
const DashboardPort = 8265

// rayHead returns the running head pod of a Ray workload, or nil if there is none. The head group comes first in a gang.
func rayHead(g *snapshot.Gang) *snapshot.Pod {
	if g.Ray.Cluster.UID == "" || len(g.Groups) == 0 || g.Groups[0].Workers != nil {
		return nil
	}
	for _, p := range g.Members {
		if p.Group == g.Groups[0].Name && p.Node != "" && !p.Terminating {
			return p
		}
	}
	return nil
}

// forwardDashboard returns the command that makes the dashboard of a Ray head reachable at DashboardPort on the user's machine.
// The dashboard runs any code that it is sent and has no address outside the cluster, so the page cannot link to it directly.
// The command names the pod, because KubeRay shortens or replaces the name of the head service.
func forwardDashboard(head *snapshot.Pod) string {
	ports := fmt.Sprint(DashboardPort)
	if head.Object != nil && len(head.Object.Spec.Containers) > 0 {
		for _, port := range head.Object.Spec.Containers[0].Ports {
			if port.Name == "dashboard" && port.ContainerPort != DashboardPort {
				ports = fmt.Sprintf("%d:%d", DashboardPort, port.ContainerPort)
			}
		}
	}
	return Command("kubectl", "-n", head.Namespace, "port-forward", "pod/"+head.Name, ports)
}
