package gang

import (
	"cmp"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Revision returns a text that differs between the versions of a workload. Each version of a Deployment has its own ReplicaSet, while a
// StatefulSet labels its pods with their version.
func (i *Info) Revision() string {
	for _, p := range i.Members {
		if p.UID == i.UID && p.Object != nil {
			return i.Controller + p.Object.Labels[appsv1.ControllerRevisionHashLabelKey]
		}
	}
	return i.Controller
}

// isOtherVersion reports whether another gang of the same service has a different version. Each cluster of a RayService has its own.
func (i *Info) isOtherVersion(other *Info) bool {
	return other.Revision() != i.Revision() || (i.Kind == "RayCluster" && other.ID != i.ID)
}

// Succeeds reports whether another gang of the same service is an earlier version that still has pods.
func (i *Info) Succeeds(other *Info) bool {
	hasPods := len(other.Running) > 0 || !other.Terminating.IsZero()
	return hasPods && i.isOtherVersion(other) && !other.Created.After(i.Created)
}

// SizeKeptByUpdate returns how much of a Deployment its rolling update will keep running in any case. A new version may as well have all of
// that, because an old replica is stopped for each new one. It is zero until that many replicas run, and after the update.
func (i *Info) SizeKeptByUpdate(relatives []*Info) (size snapshot.ServiceSize) {
	var running int
	var old *snapshot.Pod
	for _, other := range relatives {
		if running += len(other.Running); len(other.Running) > 0 && i.Succeeds(other) {
			old = other.Running[0]
		}
	}
	if old != nil && running >= i.MinAvailable {
		for range i.MinAvailable {
			size = size.With(old.Request)
		}
	}
	return size
}

// Outgrows reports whether the gang's version of a service would exceed a size with its minimum, or with a unit unless that is nil.
// Older replicas and earlier units count as if they had started, so the answer does not depend on the order of a decision.
//
// The first replica of a service without running pods may have any size, because the service would otherwise be down.
func (i *Info) Outgrows(allowed snapshot.ServiceSize, unit *Unit, relatives []*Info) bool {
	var size snapshot.ServiceSize
	add := func(pods []*snapshot.Pod) {
		for _, p := range pods {
			size = size.With(p.Request)
		}
	}
	isFirst := unit == nil
	for _, other := range relatives {
		isFirst = isFirst && len(other.Running) == 0
		if i.isOtherVersion(other) {
			continue
		}
		add(other.Running)
		if order := cmp.Or(other.Created.Compare(i.Created), cmp.Compare(other.ID, i.ID)); order <= 0 {
			add(other.Missing)
			isFirst = isFirst && (order == 0 || len(other.Missing) == 0)
		}
	}
	if unit != nil {
		for _, earlier := range i.Elastic[:min(unit.Order, len(i.Elastic))] {
			add(earlier.Pods)
		}
		add(unit.Pods)
	}
	return !isFirst && size.Exceeds(allowed)
}

// Supersedes returns the earlier versions among the gangs of the same service, of which a rollout stops one for this gang. It returns nil
// if the service also grows, because nothing tells a successor from an additional replica then.
func (i *Info) Supersedes(relatives []*Info) (old []*Info) {
	waiting, revision := 0, i.Revision()
	for _, other := range relatives {
		isOutdated := other.Revision() != revision || (i.Ray.Surge && other.Ray.ServesTraffic)
		switch {
		case other == i:
			waiting++
		case len(other.Running) > 0 || !other.Terminating.IsZero():
			if isOutdated && !other.Created.After(i.Created) {
				old = append(old, other)
			}
		case isOutdated:
			return nil
		default:
			waiting++
		}
	}
	if waiting > len(old) {
		return nil
	}
	return old
}
