package release

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/kube"
)

func TestRunningJobsKeepTheirProtection(t *testing.T) {
	const mark = `karpenter.sh/do-not-disrupt: "true", capmgr.io/added-annotations: karpenter.sh/do-not-disrupt`
	builder := fake.NewClientBuilder().WithScheme(kube.NewScheme())
	for _, text := range []string{
		`{apiVersion: v1, kind: Node, metadata: {name: gpu, labels: {capmgr.io/launched: "true"}, annotations: {karpenter.sh/do-not-disrupt: "true"}}}`,
		`{apiVersion: karpenter.sh/v1, kind: NodeClaim, metadata: {name: a},
status: {nodeName: cpu, conditions: [{type: Drifted, status: "True", lastTransitionTime: "2026-01-05T09:00:00Z"}]}}`,
		`{apiVersion: ray.io/v1, kind: RayJob, metadata: {namespace: ml, name: a}, status: {rayClusterName: train, jobDeploymentStatus: Running}}`,
		`{apiVersion: ray.io/v1, kind: RayJob, metadata: {namespace: ml, name: b}, status: {rayClusterName: done, jobDeploymentStatus: Complete}}`,
	} {
		builder.WithObjects(object(t, text))
	}
	pods := map[string]struct {
		kind, owner, node, annotations string
		staysProtected                 bool
	}{
		"head":     {"RayCluster", "train", "cpu", mark, true},
		"worker":   {"RayCluster", "train", "gpu", "", true},
		"batch":    {"Job", "batch", "gpu", "", true},
		"finished": {"RayCluster", "done", "cpu", mark, false},
		"replica":  {"ReplicaSet", "web", "gpu", "", false},
		"daemon":   {"DaemonSet", "plugin", "gpu", "", false},
		"stranger": {"Job", "backup", "cpu", "", false},
	}
	for name, p := range pods {
		builder.WithObjects(object(t, fmt.Sprintf(`{apiVersion: v1, kind: Pod, spec: {nodeName: %s}, metadata: {namespace: ml, name: %s,
annotations: {%s}, ownerReferences: [{kind: %s, name: %s, controller: true}]}}`, p.node, name, p.annotations, p.kind, p.owner)))
	}
	r := Release{Client: builder.Build(), Report: func(string, []string) {}}
	want := []string{"pod/ml/finished on cpu, which has drifted and is replaced at once", "pod/ml/replica on gpu"}
	for _, r.DryRun = range []bool{true, false} {
		if err := r.Run(t.Context()); err != nil || !slices.Equal(r.Unprotected, want) {
			t.Errorf("dry run %t: got %q, %v", r.DryRun, r.Unprotected, err)
		}
	}
	for name, p := range pods {
		got := &corev1.Pod{}
		err := r.Client.Get(t.Context(), client.ObjectKey{Namespace: "ml", Name: name}, got)
		if err != nil || snapshot.ForbidsDisruption(got) != p.staysProtected {
			t.Errorf("%s has the annotations %v: %v", name, got.Annotations, err)
		}
	}
}

func TestNodesKeepTheProtectionOfAnAdministrator(t *testing.T) {
	const mark = `karpenter.sh/do-not-disrupt: "true"`
	builder := fake.NewClientBuilder().WithScheme(kube.NewScheme()).WithObjects(object(t,
		`{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: quiet}, spec: {template: {metadata: {annotations: {`+mark+`}}}}}`))
	stays := map[*unstructured.Unstructured]bool{}
	for _, c := range []struct {
		apiVersion, kind, name, pool, annotation string
		stays                                    bool
	}{
		{"v1", "Node", "by-pool", "quiet", "", true},
		{"v1", "Node", "by-hand", "gpu", `cluster-autoscaler.kubernetes.io/scale-down-disabled: "true"`, true},
		{"v1", "Node", "plain", "gpu", "", false},
		{"karpenter.sh/v1", "NodeClaim", "booting", "quiet", "", true},
	} {
		o := object(t, fmt.Sprintf(`{apiVersion: %s, kind: %s, metadata: {name: %s,
labels: {capmgr.io/launched: "true", karpenter.sh/nodepool: %s}, annotations: {%s, %s}}}`, c.apiVersion, c.kind, c.name, c.pool, mark, c.annotation))
		stays[o] = c.stays
		builder.WithObjects(o, object(t, fmt.Sprintf(`{apiVersion: v1, kind: Pod, spec: {nodeName: %[1]s},
metadata: {namespace: ml, name: %[1]s, ownerReferences: [{kind: ReplicaSet, name: web, controller: true}]}}`, c.name)))
	}
	r := Release{Client: builder.Build(), Report: func(string, []string) {}}
	if err := r.Run(t.Context()); err != nil || !slices.Equal(r.Unprotected, []string{"pod/ml/plain on plain"}) {
		t.Errorf("got %q, %v", r.Unprotected, err)
	}
	if !slices.Equal(r.KeptNodes, []string{"by-hand", "by-pool"}) {
		t.Errorf("the kept nodes are %q", r.KeptNodes)
	}
	for o, want := range stays {
		err := r.Client.Get(t.Context(), client.ObjectKeyFromObject(o), o)
		if _, got := o.GetAnnotations()["karpenter.sh/do-not-disrupt"]; err != nil || got != want {
			t.Errorf("%s has the annotations %v: %v", o.GetName(), o.GetAnnotations(), err)
		}
	}
}

func TestLiftPolicy(t *testing.T) {
	for _, c := range []struct {
		action           string
		dryRun, isLifted bool
	}{{"Deny", false, true}, {"Deny", true, false}, {"Warn", false, false}} {
		binding := object(t, `{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding,
metadata: {name: capmgr-gpu-pods}, spec: {validationActions: [`+c.action+`]}}`)
		r := Release{Client: fake.NewClientBuilder().WithObjects(binding).Build(), DryRun: c.dryRun, Report: func(string, []string) {}}
		if err := r.LiftPolicy(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := r.Client.Get(t.Context(), client.ObjectKeyFromObject(binding), binding); apierrors.IsNotFound(err) != c.isLifted {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
