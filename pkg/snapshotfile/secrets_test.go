package snapshotfile

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/workload/containers"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

const secret = "hunter2"

// typedKinds returns an empty object of each kind that the manager watches with a Go type.
func typedKinds() []runtime.Object {
	return []runtime.Object{
		&corev1.Pod{}, &corev1.Node{}, &corev1.Namespace{}, &corev1.PodTemplate{}, &corev1.Service{}, &corev1.ReplicationController{},
		&corev1.PersistentVolume{}, &corev1.PersistentVolumeClaim{}, &batchv1.Job{}, &policyv1.PodDisruptionBudget{},
		&appsv1.Deployment{}, &appsv1.DaemonSet{}, &appsv1.ReplicaSet{}, &appsv1.StatefulSet{},
		&schedulingv1.PriorityClass{}, &schedulingv1beta1.PodGroup{},
		&storagev1.CSIDriver{}, &storagev1.CSINode{}, &storagev1.CSIStorageCapacity{}, &storagev1.StorageClass{}, &storagev1.VolumeAttachment{},
		&resourcev1.DeviceClass{}, &resourcev1.DeviceTaintRule{}, &resourcev1.ResourceSlice{}, &resourcev1.ResourceClaim{},
		&resourcev1.ResourceClaimTemplate{},
		&rayv1.RayCluster{}, &rayv1.RayJob{}, &rayv1.RayService{}, &rayv1.RayCronJob{},
		&queuev2.Queue{}, &v1alpha1.CapacityRequest{}, &v1alpha1.GPUNode{},
	}
}

// plantMarkers fills every field below v. Each text names its type and field. Strings with a type of their own are enumerations or IDs.
func plantMarkers(v reflect.Value, place string) {
	switch t := v.Type(); {
	case t == reflect.TypeFor[string]():
		v.SetString("MARKER:" + place)
	case t == reflect.TypeFor[runtime.RawExtension]():
		v.Set(reflect.ValueOf(runtime.RawExtension{Raw: []byte(`"MARKER:` + place + `"`)}))
	case t == reflect.TypeFor[metav1.FieldsV1]():
	case t.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		plantMarkers(v.Elem(), place)
	case t.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(t, 1, 1))
		plantMarkers(v.Index(0), place)
	case t.Kind() == reflect.Map:
		value := reflect.New(t.Elem()).Elem()
		plantMarkers(value, place)
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(reflect.Zero(t.Key()), value)
	case t == reflect.TypeFor[corev1.Volume]():
		plantInFields(v)
		// With one of these sources, the whole volume would be left out.
		source := v.Addr().Interface().(*corev1.Volume)
		source.Projected, source.DownwardAPI, source.ConfigMap, source.Secret = nil, nil, nil, nil
	case t.Kind() == reflect.Struct:
		plantInFields(v)
	}
}

func plantInFields(v reflect.Value) {
	for f, value := range v.Fields() {
		if f.IsExported() || f.Anonymous && f.Type.Kind() == reflect.Struct {
			plantMarkers(value, v.Type().Name()+"."+f.Name)
		}
	}
}

// harmlessEndings has the last words of the fields that hold names, labels, images, reasons, paths, addresses and the like.
const harmlessEndings = `Name Namespace Node Pod Group Queue Zone Class Kind Type Version Revision Driver Device Pool Request Resource Container
	ID Id Key Value Label Selector Image Reason Path IP CIDR Address Hostname Indexes Condition Feature ManagedBy ClientToken Profile
	Expression Subgroup Unit Instance Owner Gang Parent`

// harmlessPlaces has the other types and fields that stay.
const harmlessPlaces = `\w+VolumeSource\..* SELinuxOptions\..* NodeSystemInfo\..* PodDNSConfig\..* ServiceSpec\..* GPU\..* GPUNodeReport\..*
	CapacityRequestSpec.HourlyCost CapacityRequestStatus.Summary DeviceCounterConsumption.CounterSet IPBlock.Except IdlePolicy.Invalid
	ImageVolumeStatus.ImageRef Memory.BootedLaunches Memory.Repairs Node.Activity NodePodPreemptionPolicy.DisableResizePreemption
	ObjectMeta.Finalizers ObjectMeta.SelfLink PodSpec.DeprecatedServiceAccount PodSpec.HostnameOverride PodSpec.Subdomain
	Gang.PreemptedFor RecentPreemption.Other Refusal.Cause Refusal.PodSetHash RejectionBackoff.RejectedOn RayCronJobSpec.Schedule
	ScaleStrategy.WorkersToDelete ServicePort.AppProtocol Shape.Accelerator State.Session StorageClass.Provisioner StoredError.Message
	TokenRequest.Audience TypePrices.NotSoldIn Version.Spec VolumeAttachmentSpec.Attacher VolumeMount.BindMountOptions
	VolumeMount.SubPathExpr LostPod.GPUModel`

var harmless = regexp.MustCompile(`(` + strings.Join(strings.Fields(harmlessEndings), "|") + `)s?$|^(` +
	strings.Join(strings.Fields(harmlessPlaces), "|") + `)$`)

// mustBeGone has the texts that the patterns above would let pass.
var mustBeGone = []string{
	"EnvVar.Value", "HTTPHeader.Value", "HTTPGetAction.Path", "RedisCredential.Value", "RayClusterStatus.Reason", "GitRepoVolumeSource.Repository",
	"CSIVolumeSource.VolumeAttributes", "CSIPersistentVolumeSource.VolumeAttributes", "FlexVolumeSource.Options", "FlexPersistentVolumeSource.Options",
}

// TestSnapshotHasNoFreeText also fails if a new version of Kubernetes, KubeRay or capmgr adds a text, until somebody has looked at it.
func TestSnapshotHasNoFreeText(t *testing.T) {
	s := &simulate.ClusterSnapshot{Config: &v1alpha1.Config{}, Objects: typedKinds()}
	for _, o := range s.Objects {
		plantMarkers(reflect.ValueOf(o).Elem(), "")
	}
	plantMarkers(reflect.ValueOf(&s.SavedState).Elem(), "")
	plantMarkers(reflect.ValueOf(&s.PastUsage).Elem(), "")
	plantMarkers(reflect.ValueOf(&s.Reports).Elem(), "")
	original := asJSON(t, s)

	found := sets.New[string]()
	for _, m := range regexp.MustCompile(`MARKER:([\w.]+)`).FindAllStringSubmatch(asJSON(t, newRedactor(s.Config).redact(s)), -1) {
		found.Insert(m[1])
	}
	if !found.HasAll("ObjectMeta.Name", "ObjectMeta.Labels", "Container.Image") {
		t.Error("names, labels or images are missing")
	}
	isHarmless := func(place string) bool { return harmless.MatchString(place) && !slices.Contains(mustBeGone, place) }
	if unknown := slices.DeleteFunc(sets.List(found), isHarmless); len(unknown) > 0 {
		t.Errorf("a snapshot has these texts; remove them in redactor.edit, or add them to harmlessPlaces: %v", unknown)
	}
	if asJSON(t, s) != original {
		t.Error("the objects of the cluster were changed")
	}
}

func asJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	check(t, err)
	return string(text)
}

func secretAnnotations() map[string]string {
	status := message.Plain("it fails with " + secret)
	return map[string]string{
		"password": secret, "example.com/token": secret, "kubernetes.io/change-cause": secret, "ray.io/serve-config": secret,
		"capmgr.io/unknown": secret, v1alpha1.DetailsAnnotation: secret, v1alpha1.FormerKey(v1alpha1.StatusAnnotation): secret,
		v1alpha1.RayTokenAnnotation:        secret,
		v1alpha1.StatusAnnotation:          plan.Status{Message: status, NextAction: status, Advice: status, Warning: status}.Text(),
		corev1.LastAppliedConfigAnnotation: `{"spec":{"backoffLimit":0,"entrypoint":"` + secret + `"}}`,
	}
}

func checkHasNoSecret(t *testing.T, s *simulate.ClusterSnapshot) {
	t.Helper()
	var file bytes.Buffer
	check(t, Write(&file, s, testScheme(t)))
	for line := range strings.Lines(file.String()) {
		if strings.Contains(line, secret) {
			t.Errorf("the file has the secret: %s", line)
		}
	}
}

func TestSnapshotHasNoSecretsInAnnotationsOrOwners(t *testing.T) {
	s := &simulate.ClusterSnapshot{Config: &v1alpha1.Config{}, Objects: typedKinds()}
	for _, kind := range []string{
		"jobset.x-k8s.io/v1alpha2 JobSet", "example.com/v1 Pipeline", "scheduling.run.ai/v2alpha2 PodGroup",
		v1alpha1.BufferAPIVersion + " " + v1alpha1.BufferKind, "kai.scheduler/v1alpha1 Topology",
	} {
		u := &unstructured.Unstructured{}
		check(t, yaml.Unmarshal([]byte("status: {conditions: [{type: Failed, status: 'True', message: "+secret+"}]}"), &u.Object))
		u.Object["apiVersion"], u.Object["kind"], _ = strings.Cut(kind, " ")
		s.Objects = append(s.Objects, u)
	}
	for _, o := range s.Objects {
		o.(metav1.Object).SetAnnotations(secretAnnotations())
	}
	for text := range strings.SplitSeq(strings.ReplaceAll(ownersWithSecrets, "SECRET", secret), "---") {
		u := &unstructured.Unstructured{}
		check(t, yaml.Unmarshal([]byte(text), &u.Object))
		s.Objects = append(s.Objects, u)
	}
	checkHasNoSecret(t, s)
}

const ownersWithSecrets = `
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
spec:
  replicatedJobs:
  - name: first
    template: &job {spec: {template: {metadata: {annotations: {capmgr.io/unknown: SECRET}}, spec: {containers: [{args: [SECRET]}]}}}}
  - {name: second, dependsOn: [{name: first, status: Ready}], template: *job}
---
apiVersion: leaderworkerset.x-k8s.io/v1
kind: LeaderWorkerSet
metadata: {managedFields: [{manager: argocd-controller, fieldsV1: {"f:SECRET": {}}}]}
spec:
  leaderWorkerTemplate:
    leaderTemplate: &pod
      metadata: {annotations: {password: SECRET}}
      spec:
        initContainers: [&container {command: [SECRET], env: [{name: SECRET, value: SECRET}], readinessProbe: {exec: {command: [SECRET]}}}]
        containers: [*container]
        volumes: [{name: data, csi: {volumeAttributes: {key: SECRET}}}]
    workerTemplate: *pod
---
apiVersion: trainer.kubeflow.org/v1alpha1
kind: TrainJob
spec:
  trainer: {command: [SECRET], env: [{name: SECRET, value: SECRET}]}
  initializer: {dataset: {storageUri: SECRET}}
status: {conditions: [{type: Failed, status: "True", message: SECRET}]}`

// Managed fields have no values, but they have the names of environment variables and the keys of maps.
func TestSnapshotKeepsOnlyManagedFieldsThatAreRead(t *testing.T) {
	const unread = `"f:metadata":{"f:` + secret + `":{}},"f:env":{"k:{\"name\":\"` + secret + `\"}":{".":{}}}`
	for _, spec := range []string{
		unread, unread + `,"f:suspend":{}`, unread + `,"f:backoffLimit":{}`, `"f:rayClusterConfig":{` + unread + `,"f:suspend":{}}`,
		`"f:rayClusterConfig":{` + unread + `},"f:suspend":{}`, `"f:rayClusterSpec":{` + unread + `,"f:suspend":{}}`,
	} {
		job := &rayv1.RayJob{ObjectMeta: metav1.ObjectMeta{ManagedFields: []metav1.ManagedFieldsEntry{{
			Manager: "kustomize-controller", Operation: metav1.ManagedFieldsOperationApply,
			FieldsV1: metav1.NewFieldsV1(`{"f:spec":{` + spec + `}}`),
		}}}}
		checkHasNoSecret(t, &simulate.ClusterSnapshot{Config: &v1alpha1.Config{}, Objects: []runtime.Object{job}})
		got := edited(job, newRedactor(&v1alpha1.Config{}).edit)
		if len(ray.GitOpsFields(got)) != 1 || ray.SuspendOwner(got) != ray.SuspendOwner(job) ||
			ray.SafetyNetOf(got, nil) != ray.SafetyNetOf(job, nil) {
			t.Errorf("a decision would differ between %s and %v", spec, got.ManagedFields)
		}
	}
}

func TestSnapshotKeepsWhatDecisionsReadInTexts(t *testing.T) {
	r, start := newRedactor(&v1alpha1.Config{}), time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC)
	for _, text := range []string{`secret "hunter2" not found`, "configmap references non-existent config key: hunter2", "hunter2 is slow"} {
		events := containers.Events{Setup: containers.Warning{Reason: containers.FailedMount, Message: text, At: start}}
		redacted := edited(events, r.edit)
		want, _ := events.SetupError(start)
		if got, _ := redacted.SetupError(start); got.Kind != want.Kind || strings.Contains(got.Message, secret) {
			t.Errorf("%q: got %+v, want %+v without the secret", text, got, want)
		}
	}

	job := &rayv1.RayJob{ObjectMeta: metav1.ObjectMeta{Annotations: secretAnnotations()}}
	job.Annotations["argocd.argoproj.io/tracking-id"] = "app:ray.io/RayJob:ml/train"
	if got, want := ray.SafetyNetOf(edited(job, r.edit), nil), ray.SafetyNetOf(job, nil); got != want || want.Obstacle == "" {
		t.Errorf("a job whose backoffLimit is in Git: got %+v, want %+v", got, want)
	}
}

// TestSnapshotHasNoLastError covers every kind, because KubeRay copies the annotations of a job to its cluster.
func TestSnapshotHasNoLastError(t *testing.T) {
	s := &simulate.ClusterSnapshot{Config: &v1alpha1.Config{}, Objects: typedKinds()}
	for _, o := range s.Objects {
		o.(metav1.Object).SetAnnotations(map[string]string{v1alpha1.LastErrorAnnotation: "KeyError: " + secret})
	}
	checkHasNoSecret(t, s)
}
