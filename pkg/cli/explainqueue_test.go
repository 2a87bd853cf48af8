package cli

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/usage"
)

func noBudgets() []usage.Budget { return nil }

func TestQueueWithInvalidParent(t *testing.T) {
	c := interceptor.NewClient(nil, interceptor.Funcs{
		Get: func(_ context.Context, _ client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if strings.Contains(key.Name, "/") {
				return errors.New("invalid resource name")
			}
			o.(*queuev2.Queue).Spec.ParentQueue = "a/b\nc"
			return nil
		},
		List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
			return errors.New("forbidden")
		},
	})
	cmd, out := &cobra.Command{}, &strings.Builder{}
	cmd.Flags().String("config", "../../deploy/eks/config.yaml", "")
	err := explainQueue(cmd, Printer{Out: out}, c, "team", noBudgets)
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
	err := explainQueue(&cobra.Command{}, Printer{}, c, "reserch", noBudgets)
	if err == nil || !strings.HasSuffix(err.Error(), "did you mean research?") {
		t.Errorf("got %v", err)
	}
}

func TestQueueWithAnnotationKeepsSomeDefaults(t *testing.T) {
	q := &queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: "nlp", Annotations: map[string]string{v1alpha1.ScalingAnnotation: "{maxGPUs: 8}"}}}
	budget, err := v1alpha1.ParseDollars("900")
	if err != nil {
		t.Fatal(err)
	}
	config := &v1alpha1.Config{NodeGroups: []v1alpha1.NodeGroup{{Name: "g5"}}}
	config.Defaults.Scaling = &v1alpha1.Scaling{MaxHourlyCost: &budget, MaxMonthlyCost: &budget, NodeGroups: []string{"g5"}}
	var fields []string
	for _, l := range explanationOf("nlp", map[string]*queuev2.Queue{"nlp": q}, config).Limits {
		if field, isDefault := strings.CutPrefix(l.Field, "defaults.scaling."); isDefault {
			fields = append(fields, field)
		}
	}
	if got := strings.Join(fields, " "); got != "maxMonthlyCost nodeGroups" {
		t.Errorf("got the defaults %q", got)
	}
}

func TestQuotasOfChildrenExceedTheLimit(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := queuev2.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	builder := fake.NewClientBuilder().WithScheme(scheme)
	for name, parent := range map[string]string{"dept": "", "a1": "dept", "a2": "dept"} {
		builder.WithObjects(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: queuev2.QueueSpec{
			ParentQueue: parent, Resources: &queuev2.QueueResources{GPU: queuev2.QueueResource{Quota: 3, Limit: 4}},
		}})
	}
	c := builder.Build()
	for _, name := range []string{"dept", "a1"} {
		cmd, out := &cobra.Command{}, &strings.Builder{}
		cmd.Flags().String("config", "../../deploy/eks/config.yaml", "")
		err := explainQueue(cmd, Printer{Out: out}, c, name, noBudgets)
		if err != nil || strings.Count(out.String(), "children of queue dept add up to 6 GPUs, but its limit is 4") != 1 {
			t.Errorf("%s: got %v and\n%s", name, err, out)
		}
	}
}

func TestQueueWhoseNamespaceIsNotScheduled(t *testing.T) {
	q := &queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: "a", Annotations: map[string]string{v1alpha1.AllowedNamespacesAnnotation: "ml,vision"}}}
	config := &v1alpha1.Config{}
	config.Ray.Namespaces = []string{"ml"}
	notes := strings.Join(explanationOf("a", map[string]*queuev2.Queue{"a": q}, config).Notes, "\n")
	if !strings.Contains(notes, "Add vision to ray.namespaces") {
		t.Errorf("got the notes %q", notes)
	}
}
