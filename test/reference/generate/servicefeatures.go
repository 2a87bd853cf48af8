package generate

import "time"

// This file has the features of services, and of the nodes that grow old or hang under them.

func (c *Cluster) clustersWithoutJob(d dice) []string {
	return c.workloadsThat(d, func(w workload) bool { return w.kind == rayCluster && !c.has(w.name, "ray-job") }, rayCluster)
}

func (c *Cluster) services(d dice) []string {
	return c.workloadsThat(d, func(w workload) bool { return w.kind == deployment || c.has(w.name, "ray-service") }, deployment)
}

// rayService lets a RayService create the RayCluster.
func rayService(s *scene, g *gang, d dice) bool {
	g.isRayService = true
	s.setup = append(s.setup, "roll-out", "activity "+g.ref()+" "+oneOf(d, "silent", "serving", "serving"))
	return true
}

// rollout gives a Deployment or a RayService a new version with the same requests.
func rollout(s *scene, g *gang, d dice) bool {
	if g.kind == rayCluster && !g.isRayService {
		rayService(s, g, d) // Shrinking may have removed that feature.
	} else {
		s.setup = append(s.setup, "roll-out")
	}
	g.lastEvent += oneOf(d, 0, 10*time.Minute, time.Hour)
	s.at(g.nextEvent(d), "upgrade %s", g.name)
	return true
}

// drift makes all nodes of a group outdated. A second change can meet the replacements for the first.
func drift(s *scene, g *sceneGroup, d dice) bool {
	at := drawMoment(d)
	for range oneOf(d, 1, 1, 2) {
		s.at(at, "drift-all %s", g.name)
		at += drawDelay(d)
	}
	return true
}

// hungNode lets a kubelet hang for less than the 30 minutes after which capmgr terminates its node, or for longer.
func hungNode(s *scene, g *sceneGroup, d dice) bool {
	at := 5*time.Minute + drawMoment(d)
	s.at(at, "lose-newest %s", g.name)
	s.at(at+oneOf(d, 20*time.Minute, 2*time.Hour, 6*time.Hour), "recover-all %s", g.name)
	return true
}
