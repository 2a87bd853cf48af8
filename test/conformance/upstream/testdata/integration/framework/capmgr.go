// Package framework provides the parts of the Kubernetes package of the same name that the tests use. It starts no API
// server of its own.
package framework

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

type TearDownFunc func()

func CreateNamespaceOrDie(c kubernetes.Interface, name string, t testing.TB) *corev1.Namespace {
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	ns, err := c.CoreV1().Namespaces().Create(context.Background(), ns, metav1.CreateOptions{})
	require.NoError(t, err)
	return ns
}

// DeleteNamespaceOrDie also does the part of the namespace controller, because the next test uses the same API server.
func DeleteNamespaceOrDie(c kubernetes.Interface, ns *corev1.Namespace, t testing.TB) {
	ctx, core, now, all := context.Background(), c.CoreV1(), *metav1.NewDeleteOptions(0), metav1.ListOptions{}
	require.NoError(t, core.Pods(ns.Name).DeleteCollection(ctx, now, all))
	require.NoError(t, core.PersistentVolumeClaims(ns.Name).DeleteCollection(ctx, now, all))
	require.NoError(t, core.Namespaces().Delete(ctx, ns.Name, now))
	ns, err := core.Namespaces().Get(ctx, ns.Name, metav1.GetOptions{})
	require.NoError(t, err)
	ns.Spec.Finalizers = nil
	_, err = core.Namespaces().Finalize(ctx, ns, metav1.UpdateOptions{})
	require.NoError(t, err)
}
