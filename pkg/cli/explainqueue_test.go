package cli

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

func TestQueueWithInvalidParent(t *testing.T) {
	c := interceptor.NewClient(nil, interceptor.Funcs{
		Get: func(_ context.Context, _ client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if strings.Contains(key.Name, "/") {
				return errors.New("invalid resource name")
			}
			o.(*queuev2.Queue).Spec.ParentQueue = "a/b\nc"
			return nil
		},
	})
	cmd, out := &cobra.Command{}, &strings.Builder{}
	cmd.Flags().String("config", "../../deploy/eks/config.yaml", "")
	err := explainQueue(cmd, Printer{Out: out}, c, "team")
	if err != nil || !strings.Contains(out.String(), `"a/b\nc" does not exist`) {
		t.Errorf("got %v and\n%s", err, out)
	}
}

func TestMisspelledQueue(t *testing.T) {
	c := interceptor.NewClient(nil, interceptor.Funcs{
		Get: func(_ context.Context, _ client.WithWatch, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
			return apierrors.NewNotFound(queuev2.GroupVersion.WithResource("queues").GroupResource(), key.Name)
		},
		List: func(_ context.Context, _ client.WithWatch, list client.ObjectList, _ ...client.ListOption) error {
			list.(*queuev2.QueueList).Items = []queuev2.Queue{{ObjectMeta: metav1.ObjectMeta{Name: "research"}}}
			return nil
		},
	})
	if err := explainQueue(&cobra.Command{}, Printer{}, c, "reserch"); err == nil || !strings.HasSuffix(err.Error(), "did you mean research?") {
		t.Errorf("got %v", err)
	}
}
