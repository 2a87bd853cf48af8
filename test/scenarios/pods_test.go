package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/owners"
	"github.com/capmgr/capmgr/test/framework/invariants"
)

// resize changes the resources of a running pod. It is no error if that is not possible, because the author of a
// scenario does not always know where and whether the pod runs.
func resize(s *scenario, args []string) (string, error) {
	wanted := corev1.ResourceList{}
	for _, arg := range args[1:] {
		name, text, _ := strings.Cut(arg, "=")
		quantity, err := resource.ParseQuantity(text)
		if err != nil || name != "cpu" && name != "memory" {
			return "", fmt.Errorf("%q is not of the form cpu=QUANTITY or memory=QUANTITY", arg)
		}
		wanted[corev1.ResourceName(name)] = quantity
	}
	kind, ns, name := parseObject(args[0])
	if kind != "pod" {
		ns, name = s.rayClusterOf(args[0])
		name += "-head"
	}
	p := store.Get[*corev1.Pod](s.world.Objects, ns, name).DeepCopy()
	if p == nil || p.Status.Phase != corev1.PodRunning || p.DeletionTimestamp != nil {
		return "the pod does not run\n", nil
	}
	resources := &p.Spec.Containers[0].Resources
	if resources.Requests == nil {
		resources.Requests = corev1.ResourceList{}
	}
	for name, quantity := range wanted {
		resources.Requests[name] = quantity
		if _, limited := resources.Limits[name]; limited {
			resources.Limits[name] = quantity
		}
	}
	if !hasRoomFor(s, p) {
		return "its node has no room\n", nil
	}
	s.world.PutPod(p)
	return "", nil
}

// hasRoomFor reports whether the node of a pod has enough CPU and memory for this new version of it.
func hasRoomFor(s *scenario, resized *corev1.Pod) bool {
	n := s.world.Node(resized.Spec.NodeName).DeepCopy()
	if n == nil {
		return false
	}
	n.Status.Allocatable["nvidia.com/gpu"] = resource.MustParse("1k") // A resize does not change the GPUs.
	others := slices.DeleteFunc(s.world.PodsOn(n.Name), func(p *corev1.Pod) bool { return p.UID == resized.UID })
	return invariants.CheckNode(n, append(others, resized)) == nil
}

func ungate(s *scenario, args []string) (string, error) {
	s.ungated = append(s.ungated, args...)
	return "", nil
}

func injectSelector(s *scenario, args []string) (string, error) {
	selector, err := labels.ConvertSelectorToLabelsMap(args[1])
	s.world.OtherWebhooks = append(s.world.OtherWebhooks, func(p *corev1.Pod) {
		if strings.HasPrefix(p.Name, args[0]) {
			p.Spec.NodeSelector = labels.Merge(p.Spec.NodeSelector, selector)
		}
	})
	return "", err
}

// removeGates acts as the controller that owns the scheduling gates. It also serves the pods that are created later.
func (s *scenario) removeGates() {
	if len(s.ungated) == 0 {
		return
	}
	for _, p := range s.world.Pods() {
		if len(p.Spec.SchedulingGates) > 0 && hasPrefix(p.Name, s.ungated) {
			p = p.DeepCopy()
			p.Spec.SchedulingGates = nil
			s.world.PutPod(p)
		}
	}
}

func volume(s *scenario, args []string) (string, error) {
	name, zone, label := args[0], args[1], corev1.LabelTopologyZone
	if len(args) > 2 {
		label = args[2]
	}
	inZone := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
		{Key: label, Operator: corev1.NodeSelectorOpIn, Values: []string{zone}},
	}}
	s.world.Put(&corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: corev1.PersistentVolumeSpec{
			ClaimRef: &corev1.ObjectReference{Namespace: namespace, Name: name},
			NodeAffinity: &corev1.VolumeNodeAffinity{
				Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{inZone}},
			},
		},
		Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeBound},
	})
	s.world.Put(&corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, Annotations: map[string]string{"pv.kubernetes.io/bind-completed": "yes"},
		},
		Spec:   corev1.PersistentVolumeClaimSpec{VolumeName: name},
		Status: corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound},
	})
	return "", nil
}

func claimTemplate(s *scenario, args []string) (string, error) {
	gpus, err := strconv.ParseInt(args[1], 10, 64)
	if err != nil {
		return "", err
	}
	template := &resourcev1.ResourceClaimTemplate{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: args[0]}}
	template.Spec.Spec.Devices.Requests = []resourcev1.DeviceRequest{{
		Name: "gpus",
		Exactly: &resourcev1.ExactDeviceRequest{
			DeviceClassName: "gpu.nvidia.com", AllocationMode: resourcev1.DeviceAllocationModeExactCount, Count: gpus,
		},
	}}
	s.world.InstallDRADriver()
	s.world.Put(template)
	return "", nil
}

func bindOthers(s *scenario, args []string) (string, error) {
	node := s.world.Node(args[0])
	if node == nil {
		return "", fmt.Errorf("no node %s", args[0])
	}
	err := fmt.Errorf("no pod of %v is waiting for kube-scheduler", args[1:])
	for _, p := range s.world.Pods() {
		if owners.LeavesSchedulerOpen(&p.Spec) && hasPrefix(p.Name, args[1:]) {
			p = p.DeepCopy()
			p.Spec.SchedulerName, p.Spec.NodeName, err = corev1.DefaultSchedulerName, args[0], nil
			if invariants.CheckNode(node, append(s.world.PodsOn(node.Name), p)) == nil {
				s.world.PutPod(p)
			}
		}
	}
	return "", err
}
