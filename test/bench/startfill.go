package main

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/test/framework/stack"
)

//go:embed pod.yaml
var workerPod []byte

// startQueue is the name of a queue without limits.
const startQueue = "start"

// fill creates running RayClusters, their pods and the nodes. Pods and nodes are written to etcd, encoded as the API
// server does it, because creating them through its API takes minutes.
func fill(ctx context.Context, s *stack.Stack) error {
	if err := stopControllers(ctx, s); err != nil {
		return err
	}
	if err := s.ApplyText(ctx, fmt.Sprintf(unlimitedQueue, startQueue)); err != nil {
		return err
	}
	template := &corev1.Pod{}
	if err := yaml.UnmarshalStrict(workerPod, template); err != nil {
		return fmt.Errorf("pod.yaml: %w", err)
	}
	clusters := make([]*rayv1.RayCluster, startClusters)
	var group errgroup.Group
	group.SetLimit(16)
	for k := range clusters {
		clusters[k] = runningCluster(clusterName(k), template)
		group.Go(func() error { return s.Client.Create(ctx, clusters[k]) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	const batch = 100 // objects, within the limit of etcd for a request
	for from := 0; from < startNodes; from += batch {
		group.Go(func() error {
			return putAll(ctx, s.EtcdURL(), batch, func(k int) (string, runtime.Object) {
				n := runningNode(from + k)
				return "minions/" + n.Name, n
			})
		})
	}
	for from := 0; from < startPods; from += batch {
		group.Go(func() error {
			return putAll(ctx, s.EtcdURL(), batch, func(k int) (string, runtime.Object) {
				p := runningPod(clusters, from+k, template)
				return "pods/" + p.Namespace + "/" + p.Name, p
			})
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	next := batch - 1
	return until(ctx, 5*time.Minute, "the API server to cache all pods", func(ctx context.Context) (bool, error) {
		for ; next < startPods; next += batch {
			last := runningPod(clusters, next, template)
			_, err := s.Kube.CoreV1().Pods(last.Namespace).Get(ctx, last.Name, metav1.GetOptions{ResourceVersion: "0"})
			if err != nil {
				return false, nil //nolint:nilerr // not cached yet
			}
		}
		return true, nil
	})
}

// stopControllers stops kube-controller-manager, which would evict the pods because no kubelet renews the leases of the
// nodes. It also stops the fake AWS, because the nodes belong to no node group.
func stopControllers(ctx context.Context, s *stack.Stack) error {
	return errors.Join(s.Process("kube-controller-manager").Stop(ctx), s.Process(stack.FakeAWSProcess).Stop(ctx))
}

// runningCluster returns a RayCluster with one worker group.
func runningCluster(name string, worker *corev1.Pod) *rayv1.RayCluster {
	c := &rayv1.RayCluster{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: metav1.NamespaceDefault,
			Name:      name,
			Labels:    map[string]string{v1alpha1.QueueLabel: startQueue},
		},
	}
	pod := corev1.PodTemplateSpec{
		Spec: corev1.PodSpec{
			SchedulerName: "capmgr",
			Containers:    worker.Spec.Containers,
			Tolerations:   worker.Spec.Tolerations,
		},
	}
	n := ptr.To[int32](startEach - 1)
	c.Spec.HeadGroupSpec = rayv1.HeadGroupSpec{RayStartParams: map[string]string{}, Template: pod}
	c.Spec.WorkerGroupSpecs = []rayv1.WorkerGroupSpec{
		{GroupName: "workers", Replicas: n, MinReplicas: n, MaxReplicas: n, NumOfHosts: 1,
			RayStartParams: map[string]string{}, Template: pod},
	}
	return c
}

// runningPod returns one of all pods. The first one of each RayCluster is the head.
func runningPod(clusters []*rayv1.RayCluster, k int, worker *corev1.Pod) *corev1.Pod {
	c, p := clusters[k/startEach], worker.DeepCopy()
	p.Name, p.UID = fmt.Sprintf("%s-workers-worker-%05d", c.Name, k), types.UID(fmt.Sprintf("pod-%05d", k))
	p.CreationTimestamp = c.CreationTimestamp
	p.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(c, rayv1.GroupVersion.WithKind("RayCluster"))}
	p.Labels[ray.ClusterLabel], p.Labels[v1alpha1.QueueLabel] = c.Name, startQueue
	if k%startEach == 0 {
		p.Labels[ray.GroupLabel], p.Labels[ray.NodeTypeLabel] = ray.HeadGroup, "head"
	}
	p.Spec.NodeName = nodeName(k % startNodes)
	return p
}

func clusterName(k int) string { return fmt.Sprintf("train-%03d", k) }

func nodeName(k int) string { return fmt.Sprintf("ip-10-0-%d-%d.ec2.internal", k/256, k%256) }

// readyNode returns a node that accepts pods.
func readyNode(k int, gpus int64) *corev1.Node {
	allocatable := corev1.ResourceList{
		corev1.ResourceCPU:    resource.MustParse("96"),
		corev1.ResourceMemory: resource.MustParse("768Gi"),
		corev1.ResourcePods:   resource.MustParse("110"),
		v1alpha1.GPUResource:  *resource.NewQuantity(gpus, resource.DecimalSI),
	}
	n := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{
			Name: nodeName(k),
			Labels: map[string]string{
				corev1.LabelHostname:           nodeName(k),
				corev1.LabelTopologyZone:       "us-east-1a",
				corev1.LabelInstanceTypeStable: "p2.16xlarge",
			},
		},
	}
	n.Spec.ProviderID = fmt.Sprintf("aws:///us-east-1a/i-%017x", k)
	n.Status = corev1.NodeStatus{Capacity: allocatable, Allocatable: allocatable,
		Conditions: []corev1.NodeCondition{
			{Type: corev1.NodeReady, Status: corev1.ConditionTrue, Reason: "KubeletReady"},
		}}
	return n
}

// runningNode returns a node as etcd stores it, with 16 GPUs and the names of 50 images.
func runningNode(k int) *corev1.Node {
	n := readyNode(k, 16)
	n.UID, n.CreationTimestamp = types.UID(fmt.Sprintf("node-%05d", k)), metav1.Now()
	for i := range 50 {
		n.Status.Images = append(n.Status.Images, corev1.ContainerImage{
			SizeBytes: 1 << 30,
			Names:     []string{fmt.Sprintf("registry.example.com/ml/image-%d@sha256:%064x", i, i)},
		})
	}
	return n
}

// putAll writes n objects in one transaction through the JSON gateway of etcd.
func putAll(ctx context.Context, url string, n int, object func(k int) (path string, o runtime.Object)) error {
	type put struct {
		Key   []byte `json:"key"`
		Value []byte `json:"value"`
	}
	type operation struct {
		RequestPut put `json:"requestPut"`
	}
	encoder := scheme.Codecs.EncoderForVersion(protobuf.NewSerializer(scheme.Scheme, scheme.Scheme),
		corev1.SchemeGroupVersion)
	operations := make([]operation, n)
	for k := range operations {
		path, o := object(k)
		value, err := runtime.Encode(encoder, o)
		if err != nil {
			return err
		}
		operations[k].RequestPut = put{[]byte("/registry/" + path), value}
	}
	body, err := json.Marshal(map[string]any{"success": operations})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/v3/kv/txn", bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("write to etcd: %s", response.Status)
	}
	return nil
}
