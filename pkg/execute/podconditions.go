package execute

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

const (
	// reasonWaiting is the reason for pending pods of a running gang, and for pods that have no scheduling status.
	reasonWaiting = plan.PodWaiting
	// maxConditionUpdates limits the size of one batch of updates, so that a pod that needs a node never waits behind a thousand others.
	maxConditionUpdates = 256
	// conditionDelay postpones the conditions that no autoscaler is waiting for. Many pods are bound or deleted within this
	// time, and then need no write at all.
	conditionDelay = time.Second
)

// podConditionWriter sets the condition PodScheduled=False on pending pods.
//
// Cluster Autoscaler and Karpenter add nodes for every pod with the reason Unschedulable. A pod therefore gets that reason only
// while capmgr is asking one of them for a node for it, unless the configuration says that neither of them is running.
type podConditionWriter struct {
	*environment
	kube kubernetes.Interface

	// delayed has the conditions of the last plan that are written after conditionDelay.
	delayed atomic.Pointer[[]podScheduled]
}

// podScheduled is the condition PodScheduled=False that a pending pod must have.
type podScheduled struct {
	pod           *corev1.Pod
	reason        string
	message       string
	nominatedNode string
	details       string
}

func (s podScheduled) isSet() bool {
	c := state.PodScheduledCondition(s.pod)
	return c != nil && c.Status == corev1.ConditionFalse && c.Reason == s.reason && c.Message == s.message &&
		s.pod.Status.NominatedNodeName == s.nominatedNode
}

// submit starts background writes for the conditions that have changed. Conditions that an autoscaler acts on are written
// immediately, and the rest after conditionDelay. A preemptor gets its nominated node in the same write.
func (w *podConditionWriter) submit(ctx context.Context, statuses []*plan.Status, p *plan.Plan) {
	unschedulable := w.podsForAutoscaler(p.Unschedulable, statuses)
	maps.Copy(unschedulable, w.unschedulablePods())
	var urgent, others []podScheduled
	for _, uid := range slices.Sorted(maps.Keys(unschedulable)) {
		urgent = append(urgent, unschedulable[uid])
	}
	for _, s := range w.otherPendingPods(statuses) {
		s.nominatedNode = p.Nominations[string(s.pod.UID)]
		switch c := state.PodScheduledCondition(s.pod); {
		case unschedulable[s.pod.UID].pod != nil:
		case w.cache.MarksUnschedulable():
			s.reason, s.message = corev1.PodReasonUnschedulable, s.reason+": "+s.message
			others = append(others, s)
		case c != nil && c.Reason == corev1.PodReasonUnschedulable:
			// This is urgent, because autoscalers keep adding nodes for the pod until that reason is replaced.
			urgent = append(urgent, s)
		default:
			others = append(others, s)
		}
	}
	urgent = slices.DeleteFunc(urgent, podScheduled.isSet)
	if len(urgent) > 0 {
		w.tasks.start("conditions for autoscalers", func() { w.writeAll(ctx, urgent) })
	}
	others = slices.DeleteFunc(others, podScheduled.isSet)
	w.delayed.Store(&others)
	if len(others) > 0 {
		w.tasks.start("pod conditions", func() {
			if clock.Sleep(ctx, conditionDelay) {
				w.writeAll(ctx, *w.delayed.Load())
			}
		})
	}
}

// writeAll writes up to maxConditionUpdates conditions. It skips the pods that have been bound, deleted or otherwise
// changed since the plan, because the API server would reject these writes.
func (w *podConditionWriter) writeAll(ctx context.Context, updates []podScheduled) {
	written := 0
	for _, s := range updates {
		if current := w.cache.Pod(s.pod.UID); current == nil || current.ResourceVersion != s.pod.ResourceVersion {
			continue
		}
		if written++; written > maxConditionUpdates {
			return
		}
		pod := s.pod.Namespace + "/" + s.pod.Name
		err := guard.Run("set the condition of pod "+pod, func() error { return w.write(ctx, s) })
		if err != nil && ctx.Err() == nil {
			w.log.Error(err, "Failed to update pod condition", "pod", pod)
		}
	}
}

// podsForAutoscaler returns the conditions of the pods that a plan shows to the cluster's own autoscaler. They get no nominated node,
// because Karpenter would ignore them.
func (w *podConditionWriter) podsForAutoscaler(pods []plan.UnschedulablePod, statuses []*plan.Status) map[types.UID]podScheduled {
	out := map[types.UID]podScheduled{}
	if len(pods) == 0 {
		return out
	}
	text := fmt.Sprintf("%s: %s is expected to provide a node for this pod", plan.WaitingForNodes, w.cache.Autoscaler())
	for _, ref := range pods {
		if pod := w.cache.Pod(types.UID(ref.UID)); pod != nil {
			out[pod.UID] = podScheduled{pod: pod, reason: corev1.PodReasonUnschedulable, message: text}
		}
	}
	for _, status := range statuses { // A single pod has its status nowhere else.
		if s, isPod := out[types.UID(status.Gang.UID)]; isPod {
			s.message = status.Sentence()
			out[s.pod.UID] = s
		}
	}
	return out
}

// unschedulablePods returns the pods for which an external autoscaler has to add the nodes of a CapacityRequest.
func (w *podConditionWriter) unschedulablePods() map[types.UID]podScheduled {
	out := map[types.UID]podScheduled{}
	launches := w.cache.PendingLaunches()
	if len(launches) == 0 {
		return out
	}
	vacated := w.cache.NodesWithTerminatingPods()
	for _, d := range launches {
		if !w.cache.Traits(d.Nodes.NodeGroup).WatchesPods {
			continue
		}
		for _, ref := range d.Nodes.Pods {
			pod := w.cache.Pod(ref.UID)
			if pod == nil {
				continue
			}
			s := podScheduled{
				pod:    pod,
				reason: corev1.PodReasonUnschedulable,
				message: fmt.Sprintf("%s: CapacityRequest %s requests a node of node group %s",
					plan.WaitingForNodes, d.Request.Name, d.Nodes.NodeGroup),
			}
			// Autoscalers do not add a node for a pod that has a nominated node, so a pod is nominated once its new node has
			// arrived, or while its existing node is being vacated. A pod that is meant for an existing idle node is not
			// nominated. The autoscaler has to find that node itself, because Karpenter treats the capacity of nominated pods
			// as free.
			switch {
			case vacated[ref.ExistingNode]:
				s.nominatedNode = ref.ExistingNode
			case ref.ExistingNode != "":
			case int(ref.Node) < len(d.ArrivedNodes):
				s.nominatedNode = d.ArrivedNodes[ref.Node]
			}
			out[ref.UID] = s
		}
	}
	return out
}

// otherPendingPods returns the conditions that are derived from scheduling statuses. A single pod gets its status in its
// condition. The pods of a larger gang get a condition only if the configuration uses unschedulable pods, or if another
// scheduler has left the reason Unschedulable on them.
func (w *podConditionWriter) otherPendingPods(statuses []*plan.Status) []podScheduled {
	replace := map[types.UID]*corev1.Pod{}
	for _, pod := range w.cache.PodsForAutoscalers() {
		replace[pod.UID] = pod
	}
	all := w.cache.UsesUnschedulablePods() || w.cache.MarksUnschedulable()
	var out []podScheduled
	add := func(s podScheduled) {
		out = append(out, s)
		delete(replace, s.pod.UID)
	}
	for _, st := range statuses {
		switch {
		case st.Provisional && !w.cache.MarksUnschedulable():
		case st.Gang.Kind == "Pod":
			for _, pod := range w.podsWithStatus(st) {
				add(podScheduled{
					pod:     pod,
					reason:  string(st.Reason),
					message: st.WithStartTime(w.now(), "15:04").Paragraph().String(),
					details: st.PodDetailsText(),
				})
			}
		case all || len(replace) > 0:
			s := podScheduled{
				reason:  string(st.Reason),
				message: fmt.Sprintf("%s is waiting: %s; see capmgr explain", st.Gang, st.Reason),
			}
			if st.Reason == plan.Running {
				s.reason, s.message = reasonWaiting, fmt.Sprintf("%s is running without this pod", st.Gang)
			}
			for _, pod := range w.cache.PendingPods(types.UID(st.Gang.UID)) {
				s.pod = pod
				if all || replace[pod.UID] != nil {
					add(s)
				}
			}
		}
	}
	for _, uid := range slices.Sorted(maps.Keys(replace)) {
		out = append(out, podScheduled{
			pod:     replace[uid],
			reason:  reasonWaiting,
			message: "No node is requested for this pod",
		})
	}
	return out
}

// podsWithStatus returns the pods whose condition carries the full status of a waiting gang. This applies to gangs that are
// named after a pod. The result is that pod and, if it is a leader, its workers.
func (w *podConditionWriter) podsWithStatus(s *plan.Status) (pods []*corev1.Pod) {
	if !s.Pending() {
		return nil
	}
	uids := []string{s.Gang.UID}
	if s.Controller.UID != "" && s.Controller.APIVersion != "apps/v1" {
		if g := w.cache.Gang(s.Gang.GangID()); g != nil {
			uids = uids[:0]
			for _, p := range g.Members {
				uids = append(uids, p.UID)
			}
		}
	}
	for _, uid := range uids {
		if pod := w.cache.Pod(types.UID(uid)); pod != nil {
			pods = append(pods, pod)
		}
	}
	return pods
}

// write sets the condition of a pod. It does nothing if the pod has changed since it was read, because the pod may be bound by now.
func (w *podConditionWriter) write(ctx context.Context, s podScheduled) error {
	var nominatedNode any // A null removes the field.
	if s.nominatedNode != "" {
		nominatedNode = s.nominatedNode
	}
	metadata := map[string]any{"uid": s.pod.UID, "resourceVersion": s.pod.ResourceVersion}
	// The API server accepts annotations in a patch of the status.
	if s.details != "" || s.pod.Annotations[v1alpha1.DetailsAnnotation] != "" {
		metadata["annotations"] = map[string]any{v1alpha1.DetailsAnnotation: detailsValue(s.details)}
	}
	data, err := json.Marshal(map[string]any{
		"metadata": metadata,
		"status": map[string]any{"nominatedNodeName": nominatedNode, "conditions": []corev1.PodCondition{{
			Type:               corev1.PodScheduled,
			Status:             corev1.ConditionFalse,
			Reason:             s.reason,
			Message:            s.message,
			LastTransitionTime: metav1.NewTime(w.now()),
		}}},
	})
	if err != nil {
		return fmt.Errorf("encode condition: %w", err)
	}
	_, err = w.kube.CoreV1().Pods(s.pod.Namespace).Patch(ctx, s.pod.Name,
		types.StrategicMergePatchType, data, metav1.PatchOptions{}, "status")
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return err
	}
	return nil
}
