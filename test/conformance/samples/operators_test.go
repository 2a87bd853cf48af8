package samples

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// operator stands in for the operator of one object. It creates the same objects as the real operator, with the same
// owner references and labels, and the Kubernetes controllers do the rest. Building six real operators would take
// longer than all other tests.
type operator struct {
	client.Client
	documents []*unstructured.Unstructured // of the sample
}

// reconcile creates what is due now. It is called until the sample runs.
func (o operator) reconcile(ctx context.Context, u *unstructured.Unstructured) error {
	switch u.GetKind() {
	case "PyTorchJob", "TFJob", "JAXJob", "XGBoostJob", "MPIJob":
		return o.kubeflowJob(ctx, u)
	case "JobSet":
		return o.jobSet(ctx, u)
	case "TrainJob":
		set, err := kinds.JobSetOf(u, o.documents)
		if err != nil {
			return err
		}
		set.SetLabels(nil) // Kubeflow Trainer does not copy them
		if err := o.create(ctx, u, set); err != nil {
			return err
		}
		return o.jobSet(ctx, set)
	case "LeaderWorkerSet":
		return o.leaderWorkerSet(ctx, u)
	case "SparkApplication":
		return o.sparkApplication(ctx, u)
	}
	return nil
}

// create creates an object of an owner, or reads it if it exists.
func (o operator) create(ctx context.Context, owner, object client.Object) error {
	kind, err := o.GroupVersionKindFor(owner)
	if err != nil {
		return err
	}
	object.SetNamespace(owner.GetNamespace())
	object.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(owner, kind)})
	if err := o.Get(ctx, client.ObjectKeyFromObject(object), object); client.IgnoreNotFound(err) != nil || err == nil {
		return err
	}
	return o.Create(ctx, object)
}

func decodeSpec[T any](value any) (spec T, err error) {
	text, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(text, &spec)
	}
	return spec, err
}

// kubeflowJob imitates Kubeflow's training operator 1.9 or, for an MPIJob, its MPI operator 0.6.
func (o operator) kubeflowJob(ctx context.Context, u *unstructured.Unstructured) error {
	field := map[string]string{
		"PyTorchJob": "pytorch", "TFJob": "tf", "JAXJob": "jax", "XGBoostJob": "xgb", "MPIJob": "mpi",
	}
	specs, _, err := unstructured.NestedMap(u.Object, "spec", field[u.GetKind()]+"ReplicaSpecs")
	if err != nil {
		return err
	}
	for role, value := range specs {
		spec, err := decodeSpec[struct {
			Replicas *int
			Template corev1.PodTemplateSpec
		}](value)
		if err != nil {
			return err
		}
		role, label := strings.ToLower(role), "training.kubeflow.org/replica-type"
		if u.GetKind() == "MPIJob" {
			label = "training.kubeflow.org/job-role"
		}
		t := spec.Template
		for k := range ptr.Deref(spec.Replicas, 1) {
			t.Labels = labels.Merge(t.Labels, labels.Set{
				label: role, "training.kubeflow.org/replica-index": strconv.Itoa(k),
			})
			var object client.Object = &corev1.Pod{ObjectMeta: *t.ObjectMeta.DeepCopy(), Spec: *t.Spec.DeepCopy()}
			if role == "launcher" {
				object = &batchv1.Job{Spec: withRestartPolicy(batchv1.JobSpec{Template: t})}
			}
			object.SetName(fmt.Sprintf("%s-%s-%d", u.GetName(), role, k))
			if err := o.create(ctx, u, object); err != nil {
				return err
			}
		}
	}
	return nil
}

func withRestartPolicy(spec batchv1.JobSpec) batchv1.JobSpec {
	if spec.Template.Spec.RestartPolicy == "" {
		spec.Template.Spec.RestartPolicy = corev1.RestartPolicyOnFailure
	}
	return spec
}

// jobSet imitates the controller of JobSet 0.12. With InOrder, it creates each Job when the earlier Jobs are ready.
func (o operator) jobSet(ctx context.Context, u *unstructured.Unstructured) error {
	spec, err := decodeSpec[struct {
		StartupPolicy  struct{ StartupPolicyOrder string }
		ReplicatedJobs []struct {
			Name     string
			Replicas *int
			Template batchv1.JobTemplateSpec
		}
	}](u.Object["spec"])
	if err != nil {
		return err
	}
	for _, r := range spec.ReplicatedJobs {
		ready := true
		for k := range ptr.Deref(r.Replicas, 1) {
			j := &batchv1.Job{Spec: withRestartPolicy(*r.Template.Spec.DeepCopy())}
			j.Name = fmt.Sprintf("%s-%s-%d", u.GetName(), r.Name, k)
			j.Spec.Template.Labels = labels.Merge(j.Spec.Template.Labels,
				labels.Set{
					"jobset.sigs.k8s.io/replicatedjob-name": r.Name, "jobset.sigs.k8s.io/job-index": strconv.Itoa(k),
				})
			if err := o.create(ctx, u, j); err != nil {
				return err
			}
			ready = ready && ptr.Deref(j.Status.Ready, 0) == ptr.Deref(j.Spec.Parallelism, 1)
		}
		if !ready && spec.StartupPolicy.StartupPolicyOrder == "InOrder" {
			break
		}
	}
	return nil
}

// leaderWorkerSet imitates the controller of LeaderWorkerSet 0.10. It creates a StatefulSet of leaders, and each leader
// owns a StatefulSet of workers.
func (o operator) leaderWorkerSet(ctx context.Context, u *unstructured.Unstructured) error {
	spec, err := decodeSpec[struct {
		Replicas             int32
		LeaderWorkerTemplate struct {
			Size           int32
			WorkerTemplate corev1.PodTemplateSpec
		}
	}](u.Object["spec"])
	if err != nil {
		return err
	}
	statefulSet := func(name string, first, replicas int32) *appsv1.StatefulSet {
		t := *spec.LeaderWorkerTemplate.WorkerTemplate.DeepCopy()
		t.Labels = labels.Set{"set": name}
		return &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: appsv1.StatefulSetSpec{
			Replicas: &replicas, Ordinals: &appsv1.StatefulSetOrdinals{Start: first}, Template: t,
			PodManagementPolicy: appsv1.ParallelPodManagement, Selector: &metav1.LabelSelector{MatchLabels: t.Labels}}}
	}
	if err := o.create(ctx, u, statefulSet(u.GetName(), 0, spec.Replicas)); err != nil {
		return err
	}
	leaders := &corev1.PodList{}
	if err := o.List(ctx, leaders, client.InNamespace(u.GetNamespace()),
		client.MatchingLabels{"set": u.GetName()}); err != nil {
		return err
	}
	for k := range leaders.Items {
		leader := &leaders.Items[k]
		if err := o.create(ctx, leader, statefulSet(leader.Name, 1, spec.LeaderWorkerTemplate.Size-1)); err != nil {
			return err
		}
	}
	return nil
}

// sparkApplication imitates the Spark operator 2.6, which creates the driver. It also imitates the driver, which
// creates the executors.
func (o operator) sparkApplication(ctx context.Context, u *unstructured.Unstructured) error {
	type role struct {
		Instances     int
		SchedulerName string
	}
	spec, err := decodeSpec[struct {
		Image            string
		Driver, Executor role
	}](u.Object["spec"])
	if err != nil {
		return err
	}
	pod := func(name, label string, r role) *corev1.Pod {
		return &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: u.GetName() + "-" + name, Labels: labels.Set{"spark-role": label}},
			Spec: corev1.PodSpec{
				SchedulerName: r.SchedulerName, Containers: []corev1.Container{{Name: "spark", Image: spec.Image}},
			}}
	}
	driver := pod("driver", "driver", spec.Driver)
	err = o.create(ctx, u, driver)
	for k := 1; err == nil && k <= spec.Executor.Instances && driver.Status.Phase == corev1.PodRunning; k++ {
		err = o.create(ctx, driver, pod(fmt.Sprint("exec-", k), "executor", spec.Executor))
	}
	return err
}
