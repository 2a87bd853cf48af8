package rd

import (
	"context"
	"fmt"

	v2 "github.com/kai-scheduler/KAI-scheduler/pkg/apis/scheduling/v2"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/client-go/kubernetes"
)

// createPodWithGpuClaim sets the owner of the claim with a patch. An update conflicts with the allocation, because
// capmgr does not wait for a periodic cycle.
func createPodWithGpuClaim(
	ctx context.Context, c *kubernetes.Clientset, _ any, q *v2.Queue, ns string, gpus int, change func(*corev1.Pod),
) *corev1.Pod {
	claims, claim := c.ResourceV1().ResourceClaims(ns), CreateResourceClaim(ns, q.Name, "gpu.nvidia.com", gpus)
	gomega.Expect(claims.Create(ctx, claim, metav1.CreateOptions{})).NotTo(gomega.BeNil())
	p := CreatePodObject(q, corev1.ResourceRequirements{Claims: []corev1.ResourceClaim{{Name: "gpus"}}})
	p.Spec.ResourceClaims = []corev1.PodResourceClaim{{Name: "gpus", ResourceClaimName: &claim.Name}}
	if change != nil {
		change(p)
	}
	p, err := CreatePod(ctx, c, p)
	gomega.Expect(err).To(gomega.Succeed())
	const owner = `{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":%q,"uid":%q}]}}`
	_, err = claims.Patch(ctx, claim.Name, types.MergePatchType,
		fmt.Appendf(nil, owner, p.Name, p.UID), metav1.PatchOptions{})
	gomega.Expect(err).To(gomega.Succeed())
	return p
}

// CreatePreemptiblePriorityClass uses the same priority as pods without a class, instead of a random priority below
// 100. Otherwise, capmgr would preempt a workload with a lower priority for such a pod, and would never relocate a
// workload with a higher one.
func CreatePreemptiblePriorityClass(ctx context.Context, c *kubernetes.Clientset) (string, error) {
	class := CreatePriorityClass(rand.String(10), 50)
	_, err := c.SchedulingV1().PriorityClasses().Create(ctx, class, metav1.CreateOptions{})
	return class.Name, err
}
