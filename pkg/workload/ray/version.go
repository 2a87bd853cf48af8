package ray

import (
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/util/version"
)

// firstWithWarnings is the first version of Ray that has ray.train.get_preemption_info.
var firstWithWarnings = version.MajorMinor(2, 58)

// WarnsOfDrains reports whether Ray Train tells a program that its workers are being drained.
func WarnsOfDrains(rc *rayv1.RayCluster, reported string) bool {
	return isAtLeast(firstWithWarnings, rc, reported)
}

// firstWithServeDrains is the first version of Ray in which Serve asks the GCS for draining nodes.
var firstWithServeDrains = version.MajorMinor(2, 60)

// ServeHonorsDrains reports whether Ray Serve takes its requests away from a draining worker. Otherwise, those in flight fail with the pod.
func ServeHonorsDrains(rc *rayv1.RayCluster, reported string) bool {
	return isAtLeast(firstWithServeDrains, rc, reported)
}

// isAtLeast compares the version of Ray in a cluster. The version that the head has reported comes first, because the manifest may be wrong.
// A version that nothing reveals is assumed to be a current one.
func isAtLeast(first *version.Version, rc *rayv1.RayCluster, reported string) bool {
	for _, text := range []string{reported, officialTag(rc), rc.Spec.RayVersion} {
		if v, err := version.ParseGeneric(text); err == nil {
			return v.AtLeast(first)
		}
	}
	return true
}

// officialTag returns the tag of the head's image if that is one of Ray's own images. The tags of other images say nothing about Ray.
func officialTag(rc *rayv1.RayCluster) string {
	containers := rc.Spec.HeadGroupSpec.Template.Spec.Containers
	if len(containers) == 0 {
		return ""
	}
	_, name, _ := strings.Cut(containers[0].Image, "rayproject/ray")
	_, tag, _ := strings.Cut(name, ":")
	return tag
}
