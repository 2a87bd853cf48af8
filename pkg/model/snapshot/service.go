package snapshot

import "slices"

// inferencePriority is the value of the priority class inference.
const inferencePriority = 125

// Serves reports whether the gang is a service. A service has to be running when a request arrives, however rarely that happens.
func (g *Gang) Serves() bool {
	return g.IsDeclaredService() || (g.Kind == "RayCluster" && g.Ray.Program.Serves)
}

// IsDeclaredService is the part of Serves that goes by the manifest. A program that starts Ray Serve does not thereby escape an idle policy,
// and nothing is known to start it again. A StatefulSet needs the class inference, because it is often a notebook.
func (g *Gang) IsDeclaredService() bool {
	kinds := []string{"RayService", "Deployment", "LeaderWorkerSet"}
	hasKind := slices.Contains(kinds, g.Kind) || slices.Contains(kinds, g.RootOwner.Kind)
	return hasKind || g.Priority == inferencePriority || g.PriorityClass == "inference"
}
