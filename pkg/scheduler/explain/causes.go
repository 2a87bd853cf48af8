package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

var (
	leafQueueAdvice    = message.Plain("Set the label kai.scheduler/queue to a leaf queue")
	missingQueueAdvice = message.Plain("Create the queue, or set the label kai.scheduler/queue to an existing one")
	invalidQueueAdvice = message.Plain("Ask the queue's administrator to fix it")
)

// causeTexts returns the texts of a result with a cause.
func causeTexts(r *facts.Result) resultTexts {
	g, q := r.Gang, r.Queue
	switch r.Cause {
	case facts.BeingEvicted:
		return resultTexts{message: message.Plain("it is being evicted")}
	case facts.BeingDeleted:
		return withStuckPod(g, resultTexts{message: message.Plain("it is being deleted")})
	case facts.HasFinished:
		return finishedTexts(g)
	case facts.OldPodsTerminating:
		return withStuckPod(g, resultTexts{message: message.Plain("its old pods are still terminating")})
	case facts.SuspendedWhenIdle:
		return resultTexts{
			message: message.Plain("Ray's autoscaler suspended it, because it was idle"),
			advice:  message.Plain("To resume it, set spec.idleSuspend to false"),
		}
	case facts.OwnerSuspended:
		return suspendedTexts(g)
	case facts.InvalidSpec:
		return resultTexts{message: message.Private(g.Namespace, message.Plain(g.Invalid)), advice: message.Plain("Correct the spec")}
	case facts.NoQueue:
		return noQueueTexts(r)
	case facts.MissingQueue:
		return resultTexts{message: message.Format("%s does not exist", message.Queue(g.Queue)), advice: missingQueueAdvice}
	case facts.InvalidQueue:
		return resultTexts{message: invalidQueueText(q), advice: invalidQueueAdvice}
	case facts.ParentQueue:
		return resultTexts{
			advice:  chooseLeafAdvice(q, g.Namespace),
			message: message.Format("%s has %s, and workloads can run only in leaf queues", message.Queue(q.Name), children(len(q.Children))),
		}
	case facts.OtherNamespace:
		return resultTexts{
			message: message.Format("namespace %s may not use %s", g.Namespace, message.Queue(q.Name)),
			advice:  message.Plain("Use another queue, or ask the queue's administrator to add the namespace to capmgr.io/allowed-namespaces"),
		}
	case facts.WorkloadPaused:
		return pausedWorkloadTexts(g, q)
	case facts.QueuePaused:
		return pausedQueueTexts(q)
	case facts.OtherScheduler:
		if g.Split.Pods > 0 {
			return splitTexts(g.Gang)
		}
		return resultTexts{message: unmanagedText(g.Ray.UnmanagedPods), advice: unmanagedAdvice}
	case facts.MissingPods:
		return withStuckPod(g, missingPodsTexts(g))
	case facts.MissingClaim:
		return resultTexts{
			message: message.Plain("a ResourceClaim has not been created from its template"),
			advice:  message.Plain("Check the events of the pods, and the ResourceQuota of the namespace"),
		}
	case facts.UnreleasedDevices:
		return resultTexts{
			message:    message.Plain("its devices are still allocated to pods that have finished"),
			nextAction: message.Plain("It starts when kube-controller-manager has released their ResourceClaims"),
		}
	case facts.StartFailed:
		return startFailedTexts(g)
	case facts.ShortLivedPods:
		return shortLivedPodsTexts(g)
	case facts.PurchaseFailed:
		return resultTexts{
			message:    message.Plain("the purchase of nodes for it has just failed"),
			nextAction: message.Plain("capmgr tries again in the next scheduling cycle"),
		}
	}
	return holdTexts(r)
}

// holdTexts returns the texts of a result that has to leave room for another gang. They are empty for any other result.
func holdTexts(r *facts.Result) resultTexts {
	switch r.Cause {
	case facts.ReservedLimit:
		return reservedLimitTexts(r)
	case facts.ReservedQuota:
		return resultTexts{
			message:    message.Format("it would borrow GPUs that %s needs for the quota of its queue", r.Awaited.Ref().Mention()),
			nextAction: message.Plain("It can borrow what is left once that workload has started"),
		}
	case facts.ExposesWork:
		return resultTexts{
			message:    message.Format("it would take its queue above its quota, and %s could then preempt running work there", r.Awaited.Ref().Mention()),
			nextAction: message.Plain("It starts after that workload, or when it fits within the quota"),
		}
	case facts.ReservedForExchange:
		return resultTexts{
			message:    message.Format("its nodes would take the room in a scaling limit that is being made for %s", r.Awaited.Ref().Mention()),
			nextAction: message.Plain("It can use what is left once that workload has its nodes"),
		}
	}
	return resultTexts{}
}

// maxLeaves is how many leaf queues an advice names.
const maxLeaves = 5

// chooseLeafAdvice names the leaves below a queue that a namespace may use. Its users may not be allowed to list queues,
// so they would have no other way to find them.
func chooseLeafAdvice(q *queue.Queue, namespace string) message.Text {
	excludes := func(q *queue.Queue) bool { return q.Namespaces != nil && !slices.Contains(q.Namespaces, namespace) }
	for above := q; above != nil; above = above.Parent {
		if excludes(above) {
			return leafQueueAdvice
		}
	}
	var names []message.Text
	var visit func(*queue.Queue)
	visit = func(parent *queue.Queue) {
		for _, child := range parent.Children {
			switch {
			case len(names) == maxLeaves:
				return
			case excludes(child):
			case len(child.Children) > 0:
				visit(child)
			default:
				names = append(names, message.Plain(child.Name))
			}
		}
	}
	if visit(q); len(names) == 0 {
		return leafQueueAdvice
	}
	last := len(names) - 1
	choices := message.Join(" or ", message.Join(", ", names[:last]...), names[last])
	return message.Format("%s%s", leafQueueAdvice, message.Private(namespace, message.Format(", such as %s", choices)))
}

func finishedTexts(g *gang.Info) resultTexts {
	t := resultTexts{message: message.Plain("it has finished")}
	if !g.End.At.IsZero() {
		t.message = message.Plain("it finished on " + date(g.End.At))
	}
	if g.End.State != "" {
		t.message = message.Format("%s (%s)", t.message, g.End.State)
	}
	if gpus := g.Allocated.MilliGPU; gpus > 0 {
		t.message = message.Format("%s, and its pods still hold %s", t.message, snapshot.FormatGPUs(gpus))
		t.advice = message.Plain("Delete it when you no longer need its logs")
		if !g.IsAbandoned() {
			t.message = t.message.Then("Its Ray cluster is still in use")
		} else if !g.NonPreemptible {
			t.nextAction = message.Plain("It will be evicted as soon as another workload needs its GPUs")
		}
	}
	return t
}

func invalidQueueText(q *queue.Queue) message.Text {
	return message.Format("queue %s is invalid: %s", message.QueueName(q.Name), q.Invalid).Or(message.Plain("another queue is invalid"))
}

// quote returns what another component says about the objects of a gang, as the end of a sentence.
func quote(g *gang.Info, said string) message.Text {
	if said == "" {
		return message.Text{}
	}
	return message.Private(g.Namespace, message.Plain(": "+said))
}

func shortLivedPodsTexts(g *gang.Info) resultTexts {
	return resultTexts{
		nextAction: message.Plain("It starts after a pause"),
		advice:     message.Plain("Check what creates and deletes the pods"),
		message:    message.Format("many pods of namespace %s were deleted within seconds of their start", g.Namespace),
	}
}

func children(n int) string {
	if n == 1 {
		return "1 child queue"
	}
	return fmt.Sprintf("%d child queues", n)
}

// RetriesAfterPause is the next action after a failed start. Where the time of that attempt is shown, it adds nothing.
const RetriesAfterPause = "capmgr tries again after a pause"

func startFailedTexts(g *gang.Info) resultTexts {
	t := resultTexts{nextAction: message.Plain(RetriesAfterPause)}
	switch f := g.StartFailure; f.Action {
	case snapshot.ShareGPU:
		t.message = message.Format("it got no GPU to share%s", quote(g, f.Message))
		t.advice = message.Plain("Check NVIDIA's device plugin on the node")
	case snapshot.BindVolume:
		t.message, t.advice = message.Private(g.Namespace, message.Plain(f.Message)), volumeAdvice
	case snapshot.ResumeOwner:
		t.message = message.Format("the API server refused to resume its owner%s", quote(g, f.Message))
		t.advice = message.Plain("Check the admission policies for " + g.Kind)
	case snapshot.ReachMinimum:
		t.message = message.Plain("it has been stopped several times in a row, because its later pods did not fit after the first ones had started")
		t.advice = message.Plain("Check the constraints that its operator or a webhook adds to the later pods")
	case snapshot.RunContainers:
		t.message = message.Plain("it has given back its nodes, because its containers did not start")
		t.advice = message.Plain("Remove the cause. If you change its spec or its labels, it is tried again at once")
	case snapshot.BindPod:
		var where message.Text
		if f.Node != "" {
			where = message.Format(" to node %s", message.NodeName(f.Node)).Optional()
		}
		t.message = message.Format("the API server refused to bind one of its pods%s%s", where, quote(g, f.Message))
		t.advice = message.Plain("Check the admission policies for pods/binding")
	}
	return t
}

// missingPodsTexts names the pods of the minimum that have not been created.
func missingPodsTexts(g *gang.Info) (t resultTexts) {
	creator := g.Kind
	if g.Kind == "PodGroup" { // A PodGroup creates no pods itself.
		creator = "workload that creates the pods"
	}
	t.message = message.Format("some of its pods have not been created: %s", uncreatedText(g.Gang, func(group string) int {
		if g.NotCreated[group] == 0 {
			return 0 // Its pods are not overdue if they only wait for others.
		}
		return g.NotCreated[group] + len(g.Group(group).Expected)
	}))
	t.advice = message.Plain("If this lasts, check the events of the " + creator)
	if p := lastToTerminate(g); p != nil {
		t.message = t.message.Then("Pod %s has until %s to terminate", p.Name, clock(p.TerminatesBy))
		t.advice = message.Plain("If it is not replaced then, check the events of the " + creator)
	}
	if g.MissingPodGroup != "" {
		t.message = message.Format("its PodGroup %s does not exist", g.MissingPodGroup)
		t.advice = message.Plain("Create the PodGroup, unless a controller is about to")
	}
	if len(g.SchedulingGates) > 0 {
		t.message = t.message.Then("Its pods have scheduling gates: %s", strings.Join(g.SchedulingGates, ", "))
		t.advice = message.Plain("They are scheduled when the controller that set the gates removes them")
	}
	return t
}

// withStuckPod names a pod that does not terminate, and how to remove it. Until then, it is not replaced.
func withStuckPod(g *gang.Info, t resultTexts) resultTexts {
	if p := g.StuckPod(); p != nil {
		t.message = t.message.Then("Pod %s/%s on %s should have terminated at %s",
			p.Namespace, p.Name, message.NodeUsedBy(p.Namespace, p.Node), clock(p.TerminatesBy))
		t.advice = message.Format("If the node is lost, remove the pod: kubectl delete pod %s --namespace %s --force",
			p.Name, p.Namespace)
	}
	return t
}
