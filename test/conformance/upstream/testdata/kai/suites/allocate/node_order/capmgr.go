package node_order

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	testcontext "github.com/capmgr/capmgr/tools/upstream/kai/modules/context"
)

// getGpuIndexOfScheduledFractionPod reads an annotation, where KAI Scheduler has a ConfigMap.
func getGpuIndexOfScheduledFractionPod(ctx context.Context, c *testcontext.TestContext, p *corev1.Pod) (string, error) {
	p, err := c.KubeClientset.CoreV1().Pods(p.Namespace).Get(ctx, p.Name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	if gpu := p.Annotations["capmgr.io/visible-gpus"]; gpu != "" {
		return gpu, nil
	}
	return "", fmt.Errorf("pod %s has no GPU", p.Name)
}
