package util

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/capmgr/capmgr/tools/upstream/integration/framework"
)

// InitTestAPIServer connects to the cluster of capmgr. The tests still start a kube-scheduler, whose cache they read,
// but an admission policy sends all pods to capmgr.
func InitTestAPIServer(t *testing.T, prefix string, _ any) *TestContext {
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	require.NoError(t, err)
	config.QPS = -1
	ctx, cancel := context.WithCancel(context.Background())
	c := &TestContext{Ctx: ctx, KubeConfig: config, ClientSet: kubernetes.NewForConfigOrDie(config), CloseFn: func() {}}
	c.NS = framework.CreateNamespaceOrDie(c.ClientSet, prefix+rand.String(8), t)
	t.Cleanup(func() {
		defer cancel()
		c.CloseFn()
		core, now, all := c.ClientSet.CoreV1(), *metav1.NewDeleteOptions(0), metav1.ListOptions{}
		namespaces, err := core.Namespaces().List(ctx, metav1.ListOptions{
			LabelSelector: "kubernetes.io/metadata.name notin " +
				"(default,capmgr-system,kube-system,kube-public,kube-node-lease)"})
		require.NoError(t, err)
		for _, ns := range namespaces.Items {
			framework.DeleteNamespaceOrDie(c.ClientSet, &ns, t)
		}
		require.NoError(t, core.Nodes().DeleteCollection(ctx, now, all))
		require.NoError(t, core.PersistentVolumes().DeleteCollection(ctx, now, all))
		require.NoError(t, c.ClientSet.StorageV1().StorageClasses().DeleteCollection(ctx, now, all))
	})
	return c
}

// No selected test needs these controllers, which take long to compile.

func CreateGCController()        {}
func CreateNamespaceController() {}
func InitDisruptionController()  {}
