package simulate

import (
	"maps"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// withoutSecrets returns a copy of the snapshot that can be shared. The saved state has hashes of some removed fields, so it gets the new
// hashes. Otherwise, a restored manager would think that every failing workload has just been repaired.
func (s *ClusterSnapshot) withoutSecrets() (*ClusterSnapshot, error) {
	out := *s
	out.Objects = nil
	for _, o := range s.Objects {
		out.Objects = append(out.Objects, withoutSecrets(o))
	}
	if !s.SavedState.HasDigests() {
		return &out, nil
	}
	original, err := s.NewWorld(s.Config, nil)
	if err != nil {
		return nil, err
	}
	shared, err := out.NewWorld(s.Config, nil)
	if err != nil {
		return nil, err
	}
	out.SavedState = s.SavedState.WithDigests(original.Snapshot().Gangs, func(g *snapshot.Gang) (before, after string) {
		return original.manager.cache.SpecDigest(g), shared.manager.cache.SpecDigest(g)
	})
	return &out, nil
}

// withoutSecrets returns a copy of an object without the fields in which users may put secrets: the environment, commands, Ray's runtime
// environments, and annotations that capmgr does not read.
func withoutSecrets(o runtime.Object) runtime.Object {
	o = o.DeepCopyObject()
	if accessor, err := meta.Accessor(o); err == nil {
		switch o.(type) {
		case *rayv1.RayCluster, *rayv1.RayJob, *rayv1.RayService:
			accessor.SetManagedFields(ray.GitOpsFields(accessor))
		default:
			accessor.SetManagedFields(nil)
		}
		accessor.SetAnnotations(withoutForeign(accessor.GetAnnotations()))
	}
	switch o := o.(type) {
	case *corev1.Pod:
		trimSpec(&o.Spec)
	case *corev1.PodTemplate:
		trimTemplate(&o.Template)
	case *corev1.PersistentVolume:
		if o.Spec.CSI != nil {
			o.Spec.CSI.VolumeAttributes = nil
		}
		if o.Spec.FlexVolume != nil {
			o.Spec.FlexVolume.Options = nil
		}
	case *storagev1.StorageClass:
		o.Parameters = nil
	case *batchv1.Job:
		trimTemplate(&o.Spec.Template)
	case *rayv1.RayCluster:
		trimCluster(&o.Spec)
	case *rayv1.RayJob:
		o.Spec.Entrypoint, o.Spec.RuntimeEnvYAML, o.Spec.Metadata = "", "", nil
		if o.Spec.SubmitterPodTemplate != nil {
			trimTemplate(o.Spec.SubmitterPodTemplate)
		}
		if o.Spec.RayClusterSpec != nil {
			trimCluster(o.Spec.RayClusterSpec)
		}
	case *rayv1.RayService:
		o.Spec.ServeConfigV2 = ""
		trimCluster(&o.Spec.RayClusterSpec)
	}
	return o
}

// readDomains are the domains of the annotations that capmgr, its fit check and its model of KubeRay read.
var readDomains = []string{"capmgr.io", "kai.scheduler", "kubernetes.io", "k8s.io", "karpenter.sh", "ray.io"}

// withoutForeign returns the annotations that capmgr reads. Among the annotations without a domain, it keeps only the ones that KAI
// Scheduler defines.
func withoutForeign(annotations map[string]string) map[string]string {
	kept := maps.Clone(annotations)
	maps.DeleteFunc(kept, func(key, _ string) bool {
		domain, _, hasDomain := strings.Cut(key, "/")
		if !hasDomain || sharing.IsAnnotation(key) {
			return !sharing.IsAnnotation(key) && key != v1alpha1.PodGroupAnnotation
		}
		for _, read := range readDomains {
			if domain == read || strings.HasSuffix(domain, "."+read) {
				return key == corev1.LastAppliedConfigAnnotation
			}
		}
		return true
	})
	return kept
}

func trimCluster(spec *rayv1.RayClusterSpec) {
	spec.HeadGroupSpec.RayStartParams = withoutPasswords(spec.HeadGroupSpec.RayStartParams)
	spec.GcsFaultToleranceOptions = nil
	if o := spec.AutoscalerOptions; o != nil {
		o.Env, o.EnvFrom, o.Command, o.Args = nil, nil, nil, nil
	}
	if o := spec.HistoryServerOptions; o != nil && o.CollectorOptions != nil {
		o.CollectorOptions.Env = nil
	}
	trimTemplate(&spec.HeadGroupSpec.Template)
	for k := range spec.WorkerGroupSpecs {
		g := &spec.WorkerGroupSpecs[k]
		g.RayStartParams = withoutPasswords(g.RayStartParams)
		trimTemplate(&g.Template)
	}
}

func withoutPasswords(params map[string]string) map[string]string {
	kept := maps.Clone(params)
	maps.DeleteFunc(kept, func(key, _ string) bool { return strings.Contains(key, "password") })
	return kept
}

func trimTemplate(t *corev1.PodTemplateSpec) {
	t.Annotations = withoutForeign(t.Annotations)
	trimSpec(&t.Spec)
}

func trimSpec(spec *corev1.PodSpec) {
	state.TrimPodSpec(spec)
	spec.EphemeralContainers = nil
}
