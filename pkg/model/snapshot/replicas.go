package snapshot

// IsReplica reports whether the gang has an owner that keeps a number of such gangs running. That says how its pods come and go, and not
// what they do: a notebook in a StatefulSet is a replica but no service, and a RayCluster that runs Ray Serve is the opposite.
func (g *Gang) IsReplica() bool {
	kind := g.RootOwner.Kind
	return kind == "Deployment" || kind == "StatefulSet" || kind == "LeaderWorkerSet" || kind == "RayService"
}

// NeverEnds reports whether the gang runs until somebody deletes it.
func (g *Gang) NeverEnds() bool { return g.IsReplica() || g.Kind == "RayCluster" }
