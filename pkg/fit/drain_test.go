package fit_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/fit"
)

func TestBlocksDrain(t *testing.T) {
	yes := true
	owned := func(kind string, change ...func(*corev1.Pod)) *corev1.Pod {
		p := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "p", Labels: map[string]string{"app": "x"},
				OwnerReferences: []metav1.OwnerReference{
					{APIVersion: "apps/v1", Kind: kind, Name: "owner", Controller: &yes},
				}},
		}
		for _, f := range change {
			f(p)
		}
		return p
	}
	annotated := func(key, value string) func(*corev1.Pod) {
		return func(p *corev1.Pod) { metav1.SetMetaDataAnnotation(&p.ObjectMeta, key, value) }
	}
	volume := func(v corev1.VolumeSource) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: "v", VolumeSource: v})
		}
	}
	disk, memory := &corev1.EmptyDirVolumeSource{}, &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory}
	cases := map[string]struct {
		pod  *corev1.Pod
		want string
	}{
		"Ray worker": {owned("RayCluster"), ""},
		"volume in memory": {owned("RayCluster", volume(corev1.VolumeSource{EmptyDir: memory})),
			""},
		"pod without controller": {owned("", func(p *corev1.Pod) { p.OwnerReferences = nil }),
			"no controller would recreate it"},
		"pod without controller, safe to evict": {
			owned("", func(p *corev1.Pod) {
				p.OwnerReferences = nil
			}, annotated("cluster-autoscaler.kubernetes.io/safe-to-evict", "true")), "",
		},
		"emptyDir volume": {owned("ReplicaSet", volume(corev1.VolumeSource{EmptyDir: disk})),
			"it uses local storage"},
		"hostPath volume": {
			owned("ReplicaSet", volume(corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{}})),
			"it uses local storage",
		},
		"not safe to evict": {
			owned("ReplicaSet", annotated("cluster-autoscaler.kubernetes.io/safe-to-evict", "false")),
			"annotation cluster-autoscaler.kubernetes.io/safe-to-evict=false",
		},
		"do-not-disrupt": {owned("ReplicaSet", annotated("karpenter.sh/do-not-disrupt", "true")),
			"annotation karpenter.sh/do-not-disrupt"},
		"DaemonSet": {owned("DaemonSet"), ""},
		"DaemonSet with do-not-disrupt": {owned("DaemonSet", annotated("karpenter.sh/do-not-disrupt", "true")),
			"annotation karpenter.sh/do-not-disrupt"},
		"system pod": {
			owned("ReplicaSet", func(p *corev1.Pod) { p.Namespace = "kube-system" }),
			"it is a system pod without a PodDisruptionBudget",
		},
		"budget allows no eviction": {
			owned("ReplicaSet", func(p *corev1.Pod) { p.Labels["app"] = "spent" }),
			"a PodDisruptionBudget allows no eviction",
		},
		"budget allows one eviction": {owned("ReplicaSet", func(p *corev1.Pod) { p.Labels["app"] = "left" }),
			""},
		"budget in another namespace": {
			owned("ReplicaSet", func(p *corev1.Pod) { p.Namespace, p.Labels["app"] = "other", "spent" }), "",
		},
		"finished pod": {owned("ReplicaSet", func(p *corev1.Pod) {
			p.Status.Phase, p.Spec.RestartPolicy = corev1.PodSucceeded, corev1.RestartPolicyNever
		}), ""},
	}
	d := fit.NewDrainRules()
	budget := func(name string, allowed int32) *policyv1.PodDisruptionBudget {
		return &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: name},
			Spec: policyv1.PodDisruptionBudgetSpec{
				Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": name}},
			},
			Status: policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: allowed}}
	}
	d.SetBudget(budget("spent", 0))
	d.SetBudget(budget("left", 1))
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if got := d.BlocksDrain(c.pod); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
	d.DropBudget(budget("spent", 0))
	if got := d.BlocksDrain(cases["budget allows no eviction"].pod); got != "" {
		t.Errorf("budget removed: got %q, want none", got)
	}
}

// The cases are those of the API server's eviction subresource.
func TestEvictionGuard(t *testing.T) {
	always := policyv1.AlwaysAllow
	cases := map[string]struct {
		pod    corev1.PodStatus
		budget policyv1.PodDisruptionBudgetStatus
		policy *policyv1.UnhealthyPodEvictionPolicyType
		second bool // another budget selects the pod, and allows the eviction
		want   fit.EvictionGuard
	}{
		"budget allows no eviction": {
			pod: running(true), want: fit.EvictionGuard{Blocked: true, Budget: "b"},
		},
		"budget allows one eviction": {
			pod: running(true), budget: policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: 1},
			want: fit.EvictionGuard{Budget: "b", Allowed: 1},
		},
		"pending pod": {pod: corev1.PodStatus{Phase: corev1.PodPending}},
		"unready pod, enough healthy pods": {
			pod: running(false), budget: policyv1.PodDisruptionBudgetStatus{CurrentHealthy: 2, DesiredHealthy: 2},
		},
		"unready pod, too few healthy pods": {
			pod: running(false), budget: policyv1.PodDisruptionBudgetStatus{CurrentHealthy: 1, DesiredHealthy: 2},
			want: fit.EvictionGuard{Blocked: true, Budget: "b"},
		},
		"unready pod, policy AlwaysAllow": {
			pod: running(false), budget: policyv1.PodDisruptionBudgetStatus{CurrentHealthy: 1, DesiredHealthy: 2},
			policy: &always,
		},
		"two budgets": {
			pod: running(true), budget: policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: 1}, second: true,
			want: fit.EvictionGuard{Blocked: true},
		},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			d := fit.NewDrainRules()
			b := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "b"},
				Spec: policyv1.PodDisruptionBudgetSpec{
					Selector: &metav1.LabelSelector{}, UnhealthyPodEvictionPolicy: c.policy,
				}, Status: c.budget}
			d.SetBudget(b)
			if c.second {
				b = b.DeepCopy()
				b.Name = "a"
				d.SetBudget(b)
			}
			got := d.EvictionGuard(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "ml"}, Status: c.pod})
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func running(ready bool) corev1.PodStatus {
	status := corev1.ConditionFalse
	if ready {
		status = corev1.ConditionTrue
	}
	return corev1.PodStatus{
		Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: status}},
	}
}
