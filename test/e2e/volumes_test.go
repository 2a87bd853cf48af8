package e2e

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestVolumes runs gangs whose claims wait for their first consumer. kube-controller-manager binds the claims, and a
// provisioner of the test creates new volumes.
func TestVolumes(t *testing.T) {
	inParallel(t)
	s := newEnv(t)
	for _, node := range []string{"a", "b"} {
		if err := s.AddNode(t.Context(), node, "8", "32Gi", 0); err != nil {
			t.Fatal(err)
		}
		s.create(t, localVolume("disk-of-"+node, node))
	}
	s.create(t, waitingClass("local", volume.NotSupportedProvisioner))
	s.create(t, waitingClass("new", testProvisioner))
	p := &provisioner{testEnv: s}
	go p.run(t.Context())
	s.runManager(t, stack.ManagerProcess)

	t.Run("existing", func(t *testing.T) {
		s.create(t, jobWithVolumes("existing", "local", "1"))
		s.waitForBoundGang(t, "existing")
		for _, b := range s.recorder.BoundNamed("existing-") {
			claim, err := s.Kube.CoreV1().PersistentVolumeClaims("default").Get(t.Context(), b.Pod+"-data",
				metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if claim.Spec.VolumeName != "disk-of-"+b.Node || claim.Status.Phase != corev1.ClaimBound {
				t.Errorf("pod %s on node %s has volume %q, phase %s",
					b.Pod, b.Node, claim.Spec.VolumeName, claim.Status.Phase)
			}
		}
	})

	// The capacity stays reserved while one of the volumes is missing, even after the manager restarts.
	t.Run("new", func(t *testing.T) {
		p.behavior.Store(createsOne)
		s.create(t, jobWithVolumes("new", "new", "30"))
		s.waitForExplanation(t, "default", "job/new", string(plan.WaitingForVolumes), "claim new-", "has no volume")
		first := s.leader(t)
		if err := s.Process(stack.ManagerProcess).Kill(); err != nil {
			t.Fatal(err)
		}
		s.waitForLeader(t, first)
		s.create(t, newPod("default", "later", "basic", "40"))
		s.waitForExplanation(t, "default", "pod/later", "fits no node group")
		if binds := s.recorder.BoundNamed("new-"); len(binds) > 0 {
			t.Errorf("pods were bound before all claims: %v", binds)
		}
		p.behavior.Store(createsAll)
		s.waitForBoundGang(t, "new")
		s.remove(t, newPod("default", "later", "basic", "40"))
		s.remove(t, jobWithVolumes("new", "new", "30"))
	})

	// Other pods get the capacity of a gang whose volumes cannot be created.
	t.Run("failed", func(t *testing.T) {
		p.behavior.Store(failsOne)
		s.create(t, jobWithVolumes("failed", "new", "30"))
		s.waitForExplanation(t, "default", "job/failed", string(plan.BackingOff),
			"failed-", "ProvisioningFailed", "no space left")
		s.create(t, newPod("default", "other", "basic", "40"))
		s.waitForBound(t, "default", "other")
		if binds := s.recorder.BoundNamed("failed-"); len(binds) > 0 {
			t.Errorf("pods were bound without their claims: %v", binds)
		}
		p.behavior.Store(createsAll)
		s.remove(t, newPod("default", "other", "basic", "40"))
		s.waitForBoundGang(t, "failed")
	})
}

// waitForBoundGang waits until both pods of a Job of jobWithVolumes are bound.
func (s *testEnv) waitForBoundGang(t *testing.T, name string) {
	t.Helper()
	eventually(t, 30*time.Second, "the pods of Job "+name+" to be bound",
		func(ctx context.Context) (bool, string, error) {
			out, errOut, _, err := s.Capmgr(ctx, "explain", "job/"+name)
			return len(s.recorder.BoundNamed(name+"-")) == 2, out + errOut, err
		})
}

// jobWithVolumes returns a gang of two pods, each with a claim for a volume of a class.
func jobWithVolumes(name, class, cpu string) *batchv1.Job {
	template := corev1.PodTemplateSpec{Spec: newPod("", "", "", cpu).Spec}
	template.Spec.RestartPolicy = corev1.RestartPolicyNever
	template.Spec.Volumes = []corev1.Volume{
		{Name: "data", VolumeSource: corev1.VolumeSource{Ephemeral: &corev1.EphemeralVolumeSource{
			VolumeClaimTemplate: &corev1.PersistentVolumeClaimTemplate{Spec: corev1.PersistentVolumeClaimSpec{
				StorageClassName: &class, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
				Resources: corev1.VolumeResourceRequirements{
					Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")},
				}}}}}},
	}
	job := &batchv1.Job{
		ObjectMeta: objectMeta("default", name),
		Spec:       batchv1.JobSpec{Parallelism: ptr.To[int32](2), Completions: ptr.To[int32](2), Template: template},
	}
	job.Labels = map[string]string{v1alpha1.QueueLabel: "basic"}
	job.Annotations = map[string]string{v1alpha1.BatchMinMemberAnnotation: "2"}
	return job
}

func waitingClass(name, provisioner string) *storagev1.StorageClass {
	return &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: provisioner,
		VolumeBindingMode: ptr.To(storagev1.VolumeBindingWaitForFirstConsumer)}
}

// localVolume returns a volume of the class local that one node can use.
func localVolume(name, node string) *corev1.PersistentVolume {
	return &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PersistentVolumeSpec{
		StorageClassName: "local", AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Capacity:               corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")},
		PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/mnt/" + name}},
		NodeAffinity: &corev1.VolumeNodeAffinity{
			Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
				MatchExpressions: []corev1.NodeSelectorRequirement{
					{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{node}},
				}}}},
		},
	}}
}

const testProvisioner = "e2e.capmgr.io"

// provisioner does what external-provisioner does for a CSI driver: it creates a volume for each claim with a selected
// node. If the node has no space left, it records the event ProvisioningFailed and removes the annotation, so that the
// scheduler tries another one.
type provisioner struct {
	*testEnv

	behavior atomic.Int32
}

const (
	createsAll int32 = iota
	createsOne       // It creates one volume, and is slow for the others.
	failsOne         // It fails one claim of each gang.
)

func (p *provisioner) run(ctx context.Context) {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	// first has the claim that gets its volume, for each behavior. Claims get their nodes in any order, and not all
	// within one tick.
	first := map[int32]string{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		claims, err := p.Kube.CoreV1().PersistentVolumeClaims("default").List(ctx, metav1.ListOptions{})
		if err != nil {
			continue
		}
		for k := range claims.Items {
			claim := &claims.Items[k]
			node := claim.Annotations[volume.AnnSelectedNode]
			if claim.Annotations[volume.AnnStorageProvisioner] != testProvisioner || node == "" ||
				claim.Spec.VolumeName != "" {
				continue
			}
			behavior := p.behavior.Load()
			if first[behavior] == "" {
				first[behavior] = claim.Name
			}
			if behavior == createsAll || first[behavior] == claim.Name {
				p.createVolume(ctx, claim, node)
			} else if behavior == failsOne {
				p.fail(ctx, claim)
			}
		}
	}
}

func (p *provisioner) createVolume(ctx context.Context, claim *corev1.PersistentVolumeClaim, node string) {
	v := localVolume("pvc-"+string(claim.UID), node)
	v.Annotations = map[string]string{volume.AnnDynamicallyProvisioned: testProvisioner}
	v.Spec.StorageClassName = *claim.Spec.StorageClassName
	v.Spec.PersistentVolumeSource = corev1.PersistentVolumeSource{
		CSI: &corev1.CSIPersistentVolumeSource{Driver: testProvisioner, VolumeHandle: string(claim.UID)},
	}
	v.Spec.ClaimRef = &corev1.ObjectReference{
		Kind: "PersistentVolumeClaim", APIVersion: "v1", Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID,
	}
	_, err := p.Kube.CoreV1().PersistentVolumes().Create(ctx, v, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return // the next list has the claim again
	}
}

func (p *provisioner) fail(ctx context.Context, claim *corev1.PersistentVolumeClaim) {
	now := metav1.Now()
	_, _ = p.Kube.CoreV1().Events(claim.Namespace).Create(ctx, &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{GenerateName: claim.Name + ".", Namespace: claim.Namespace},
		InvolvedObject: corev1.ObjectReference{
			Kind: "PersistentVolumeClaim", Namespace: claim.Namespace,
			Name: claim.Name, UID: claim.UID, APIVersion: "v1",
		},
		Type: corev1.EventTypeWarning, Reason: "ProvisioningFailed",
		FirstTimestamp: now, LastTimestamp: now, Count: 1,
		Message: `failed to provision volume with StorageClass "new": rpc error: code = ResourceExhausted desc = no space left`,
	}, metav1.CreateOptions{})
	delete(claim.Annotations, volume.AnnSelectedNode)
	// After a conflict, the next round tries again.
	_, _ = p.Kube.CoreV1().PersistentVolumeClaims(claim.Namespace).Update(ctx, claim, metav1.UpdateOptions{})
}
