package execute

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

const (
	// reasonWaiting is the reason on pods of a running gang, and on pods without a scheduling status.
	reasonWaiting = "Waiting"
	// maxConditionUpdates limits the updates between two plans, so that pods that need nodes never wait
	// behind a thousand others.
	maxConditionUpdates = 256
	// conditionDelay is how long it takes until a pod gets a condition that no autoscaler waits for. Many pods are
	// bound or deleted before, and need no write.
	conditionDelay = time.Second
)

// podScheduled is the condition PodScheduled=False that a pending pod must have.
type podScheduled struct {
	pod           *corev1.Pod
	reason        string
	message       string
	nominatedNode string
	details       *plan.Details // nil: none
}

func (s podScheduled) isSet() bool {
	c := state.PodScheduledCondition(s.pod)
	return c != nil && c.Status == corev1.ConditionFalse && c.Reason == s.reason && c.Message == s.message &&
		s.pod.Status.NominatedNodeName == s.nominatedNode
}

// updatePodConditions sets PodScheduled on pending pods. Cluster Autoscaler and Karpenter add nodes for pods
// with the reason Unschedulable, so only those get it for which a request to them is open, unless the
// configuration says that neither runs. With the condition, a preemptor gets its nominated node.
func (e *Executor) updatePodConditions(ctx context.Context, statuses []*plan.Status, nominations map[string]string) {
	unschedulable := e.unschedulablePods()
	var urgent, others []podScheduled
	for _, uid := range slices.Sorted(maps.Keys(unschedulable)) {
		urgent = append(urgent, unschedulable[uid])
	}
	for _, s := range e.otherPendingPods(statuses) {
		s.nominatedNode = nominations[string(s.pod.UID)]
		switch c := state.PodScheduledCondition(s.pod); {
		case unschedulable[s.pod.UID].pod != nil:
		case e.Cache.MarksUnschedulable():
			s.reason, s.message = corev1.PodReasonUnschedulable, s.reason+": "+s.message
			others = append(others, s)
		case c != nil && c.Reason == corev1.PodReasonUnschedulable:
			// autoscalers add nodes for it until that is replaced
			urgent = append(urgent, s)
		default:
			others = append(others, s)
		}
	}
	urgent = slices.DeleteFunc(urgent, podScheduled.isSet)
	if len(urgent) > 0 {
		e.startUnlessRunning("conditions for autoscalers", func() { e.setPodsScheduled(ctx, urgent) })
	}
	others = slices.DeleteFunc(others, podScheduled.isSet)
	e.delayedConditions.Store(&others)
	if len(others) > 0 {
		e.startUnlessRunning("pod conditions", func() {
			if clock.Sleep(ctx, conditionDelay) {
				latest := *e.delayedConditions.Load()
				e.setPodsScheduled(ctx, slices.DeleteFunc(slices.Clone(latest), func(s podScheduled) bool {
					return e.Cache.Pod(s.pod.UID) == nil
				}))
			}
		})
	}
}

func (e *Executor) setPodsScheduled(ctx context.Context, updates []podScheduled) {
	for _, s := range updates[:min(len(updates), maxConditionUpdates)] {
		pod := s.pod.Namespace + "/" + s.pod.Name
		err := guard.Run("set the condition of pod "+pod, func() error { return e.setPodScheduled(ctx, s) })
		if err != nil && ctx.Err() == nil {
			e.Log.Error(err, "Failed to update pod condition", "pod", pod)
		}
	}
}

// unschedulablePods returns the pods for which an external autoscaler has to add nodes.
func (e *Executor) unschedulablePods() map[types.UID]podScheduled {
	out := map[types.UID]podScheduled{}
	launches := e.Cache.PendingLaunches()
	if len(launches) == 0 {
		return out
	}
	vacated := e.Cache.NodesWithTerminatingPods()
	for _, d := range launches {
		if !e.Cache.Traits(d.Nodes.NodeGroup).WatchesPods {
			continue
		}
		for _, ref := range d.Nodes.Pods {
			pod := e.Cache.Pod(ref.UID)
			if pod == nil {
				continue
			}
			s := podScheduled{
				pod:    pod,
				reason: corev1.PodReasonUnschedulable,
				message: fmt.Sprintf("%s: CapacityRequest %s requests a node of node group %s",
					plan.WaitingForNodes, d.Request.Name, d.Nodes.NodeGroup),
			}
			// Autoscalers add no node for a pod with a nominated node. Without one, they place it on an idle node
			// themselves. They have to, because Karpenter takes the capacity of nominated pods for free.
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

// otherPendingPods returns the conditions that follow from scheduling statuses. Pods of a gang get one only if the
// configuration uses unschedulable pods, or to replace the reason Unschedulable of another scheduler.
func (e *Executor) otherPendingPods(statuses []*plan.Status) []podScheduled {
	replace := map[types.UID]*corev1.Pod{}
	for _, pod := range e.Cache.PodsForAutoscalers() {
		replace[pod.UID] = pod
	}
	all := e.Cache.UsesUnschedulablePods() || e.Cache.MarksUnschedulable()
	var out []podScheduled
	add := func(s podScheduled) {
		out = append(out, s)
		delete(replace, s.pod.UID)
	}
	for _, st := range statuses {
		switch {
		case st.Provisional && !e.Cache.MarksUnschedulable():
		case st.Gang.Kind == "Pod":
			for _, pod := range e.podsWithStatus(st) {
				add(podScheduled{
					pod:     pod,
					reason:  string(st.Reason),
					message: messageWithStart(*st),
					details: st.Details,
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
			for _, pod := range e.Cache.PendingPods(types.UID(st.Gang.UID)) {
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

// podsWithStatus returns the pods that have the status of a waiting gang in their condition, because it is named after
// a pod: that pod, and the workers of a leader.
func (e *Executor) podsWithStatus(s *plan.Status) (pods []*corev1.Pod) {
	if !s.Pending() {
		return nil
	}
	uids := []string{s.Gang.UID}
	if s.Controller.UID != "" && s.Controller.APIVersion != "apps/v1" {
		if g := e.Cache.Gang(s.Gang.GangID()); g != nil {
			uids = uids[:0]
			for _, p := range g.Members {
				uids = append(uids, p.UID)
			}
		}
	}
	for _, uid := range uids {
		if pod := e.Cache.Pod(types.UID(uid)); pod != nil {
			pods = append(pods, pod)
		}
	}
	return pods
}

// messageWithStart is the message of a status with the expected start, for which a condition has no field.
func messageWithStart(s plan.Status) string {
	if s.NextAction != "" && !s.ETA.IsZero() {
		s.NextAction += " (expected at " + s.ETA.UTC().Format("15:04") + " UTC)"
	}
	return statusMessage(s)
}

// setPodScheduled writes the condition unless the pod has changed since: it may be bound by now.
func (e *Executor) setPodScheduled(ctx context.Context, s podScheduled) error {
	var nominatedNode any // null removes it
	if s.nominatedNode != "" {
		nominatedNode = s.nominatedNode
	}
	metadata := map[string]any{"uid": s.pod.UID, "resourceVersion": s.pod.ResourceVersion}
	// the API server also takes annotations with a status
	if s.details != nil || s.pod.Annotations[v1alpha1.DetailsAnnotation] != "" {
		metadata["annotations"] = map[string]any{v1alpha1.DetailsAnnotation: detailsValue(s.details)}
	}
	data, err := json.Marshal(map[string]any{
		"metadata": metadata,
		"status": map[string]any{"nominatedNodeName": nominatedNode, "conditions": []corev1.PodCondition{{
			Type:               corev1.PodScheduled,
			Status:             corev1.ConditionFalse,
			Reason:             s.reason,
			Message:            s.message,
			LastTransitionTime: metav1.NewTime(e.Now()),
		}}},
	})
	if err != nil {
		return fmt.Errorf("encode condition: %w", err)
	}
	_, err = e.Kube.CoreV1().Pods(s.pod.Namespace).Patch(ctx, s.pod.Name,
		types.StrategicMergePatchType, data, metav1.PatchOptions{}, "status")
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return err
	}
	return nil
}

// maxPodEvents is how many pods of a gang get an event. The recorder drops events if there are too many at once.
const maxPodEvents = 8

// reportFailedScheduling records kube-scheduler's event on the waiting pods of a gang. Autoscalers do not act on it.
func (e *Executor) reportFailedScheduling(s plan.Status) {
	pods := e.Cache.PendingPods(types.UID(s.Gang.UID))
	if single := e.Cache.Pod(types.UID(s.Gang.UID)); single != nil {
		pods = []*corev1.Pod{single}
	}
	for _, p := range pods[:min(len(pods), maxPodEvents)] {
		ref := snapshot.ObjectRef{
			APIVersion: "v1",
			Kind:       "Pod",
			Namespace:  p.Namespace,
			Name:       p.Name,
			UID:        string(p.UID),
		}
		e.event(ref, corev1.EventTypeWarning, "FailedScheduling", s.Sentence())
	}
}
