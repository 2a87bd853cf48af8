package cli

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"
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
