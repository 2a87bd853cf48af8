package snapshot

import "slices"

// inferencePriority is the value of the priority class inference.
const inferencePriority = 125

// Serves reports whether the gang is a service. A service has to be running when a request arrives, however rarely that happens.
func (g *Gang) Serves() bool {
	return g.IsDeclaredService() || (g.Kind == "RayCluster" && g.Ray.Program.Serves)
}

// IsDeclaredService is like Serves, but goes only by the manifest. A program that starts Ray Serve does not thereby escape an idle policy,
// and nothing is known to start it again. A StatefulSet needs the class inference, because it is often a notebook.
func (g *Gang) IsDeclaredService() bool {
	kinds := []string{"RayService", "Deployment", "LeaderWorkerSet"}
	hasKind := slices.Contains(kinds, g.Kind) || slices.Contains(kinds, g.RootOwner.Kind)
	return hasKind || g.Priority == inferencePriority || g.PriorityClass == "inference"
}

// NeverEnds reports whether the gang runs until somebody deletes it. That is true of most services, but also of notebooks.
func (g *Gang) NeverEnds() bool { return g.IsReplica() || g.Kind == "RayCluster" }

// IsReplica reports whether the gang has an owner that keeps a number of such gangs running.
func (g *Gang) IsReplica() bool {
	kind := g.RootOwner.Kind
	return kind == "Deployment" || kind == "StatefulSet" || kind == "LeaderWorkerSet" || kind == "RayService"
}

// OutlastsSlips reports whether the gang gets its lost pods back after a mistake in its Queue.
func (g *Gang) OutlastsSlips() bool { return g.IsReplica() || g.StaysUp }
