package invariants

import (
	"fmt"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// Deleted is the slip that deletes an object.
const Deleted = "deleted"

// QueueSlips has the mistakes that an administrator may make when editing a Queue.
var QueueSlips = map[string]func(*queuev2.Queue){
	"one-gpu":    func(q *queuev2.Queue) { q.Spec.Resources.GPU.Limit = 1 },
	"no-quota":   func(q *queuev2.Queue) { q.Spec.Resources.GPU.Quota = 0 },
	"only-gpus":  func(q *queuev2.Queue) { q.Spec.Resources = &queuev2.QueueResources{GPU: q.Spec.Resources.GPU} },
	"parent":     func(q *queuev2.Queue) { q.Spec.ParentQueue = "typo" },
	"namespaces": annotate(v1alpha1.AllowedNamespacesAnnotation, "typo"),
	"scaling":    annotate(v1alpha1.ScalingAnnotation, "{maxGPUs: 0}"),
	"budget":     annotate(v1alpha1.MaxMonthlyCostAnnotation, "0"),
	"runtime":    annotate(v1alpha1.IdlePolicyAnnotation, "{maxRuntime: 1m}"),
}

func annotate(key, value string) func(*queuev2.Queue) {
	return func(q *queuev2.Queue) { metav1.SetMetaDataAnnotation(&q.ObjectMeta, key, value) }
}

// SlipQueue deletes a queue or applies one of QueueSlips to it. It returns a function that takes the change back.
func (w *World) SlipQueue(name, slip string) (correct func(), _ error) {
	q := store.Get[*queuev2.Queue](w.Objects, "", name).DeepCopy()
	correct = func() { w.Put(q) }
	if slip == Deleted {
		return correct, w.DeleteQueue(name)
	}
	if QueueSlips[slip] == nil {
		return nil, fmt.Errorf("change queue %s: unknown slip %q", name, slip)
	}
	return correct, update(w, "", name, w.PutQueue, QueueSlips[slip])
}

// SlipPriorityClass deletes a class. Unless the slip is Deleted, it creates the class again without the last digit of its value. It returns
// a function that takes the change back.
func (w *World) SlipPriorityClass(name, slip string) (correct func(), _ error) {
	class := store.Get[*schedulingv1.PriorityClass](w.Objects, "", name).DeepCopy()
	if err := w.DeletePriorityClass(name); err != nil {
		return nil, err
	}
	if slip != Deleted {
		w.Put(&schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Value: class.Value / 10})
	}
	return func() { w.Put(class) }, nil
}

// CreditToOtherScheduler makes up to count running pods whose names have a prefix look as if kube-scheduler had bound them, and restarts the
// manager. Their places satisfy all their constraints, which would otherwise take a second scheduler to find.
func (w *World) CreditToOtherScheduler(prefix string, count int) {
	for _, p := range w.Pods() {
		runs := p.Spec.NodeName != "" && p.DeletionTimestamp == nil && !terminated(p)
		if count == 0 || !runs || !strings.HasPrefix(p.Name, prefix) || sharing.IsRequested(p.Annotations) {
			continue
		}
		p = p.DeepCopy()
		p.Spec.SchedulerName = corev1.DefaultSchedulerName
		maps.DeleteFunc(p.Annotations, func(key, _ string) bool { return strings.HasSuffix(key, "-when-bound") })
		w.PutPod(p)
		count--
	}
	w.Restart()
}
