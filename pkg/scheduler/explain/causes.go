package explain

import (
	"fmt"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

const (
	leafQueueAdvice    = "Set the label kai.scheduler/queue to a leaf queue"
	missingQueueAdvice = "Create the queue, or set the label kai.scheduler/queue to an existing one"
	invalidQueueAdvice = "Ask the queue's administrator to fix it"
)

// causeTexts returns the texts of a result with a cause.
func causeTexts(r *facts.Result) resultTexts {
	g, q := r.Gang, r.Queue
	switch r.Cause {
	case facts.BeingEvicted:
		return resultTexts{message: "being evicted"}
	case facts.BeingDeleted:
		return withStuckPod(g, resultTexts{message: "it is being deleted"})
	case facts.HasFinished:
		return finishedTexts(g)
	case facts.OldPodsTerminating:
		return withStuckPod(g, resultTexts{message: "its old pods are still terminating"})
	case facts.SuspendedWhenIdle:
		return resultTexts{
			message: "Ray's autoscaler suspended it, because it was idle",
			advice:  "To resume it, set spec.idleSuspend to false",
		}
	case facts.OwnerSuspended:
		return resultTexts{message: "its owner is suspended"}
	case facts.InvalidSpec:
		return resultTexts{message: g.Invalid, advice: "Fix the spec"}
	case facts.NoQueue:
		return resultTexts{message: "it names no queue", advice: leafQueueAdvice}
	case facts.MissingQueue:
		return resultTexts{message: "queue " + g.Queue + " does not exist", advice: missingQueueAdvice}
	case facts.InvalidQueue:
		return resultTexts{message: "queue " + q.Name + ": " + q.Invalid, advice: invalidQueueAdvice}
	case facts.ParentQueue:
		return resultTexts{
			advice:  leafQueueAdvice,
			message: "queue " + q.Name + " has " + children(len(q.Children)) + "; workloads run in leaf queues only",
		}
	case facts.OtherNamespace:
		return resultTexts{
			message: "namespace " + g.Namespace + " may not use queue " + q.Name,
			advice:  "Use another queue, or ask the queue's administrator to allow the namespace",
		}
	case facts.OtherScheduler:
		return resultTexts{message: unmanagedText(g.Ray.UnmanagedPods), advice: unmanagedAdvice}
	case facts.MissingPods:
		return withStuckPod(g, missingPodsTexts(g))
	case facts.MissingClaim:
		return resultTexts{
			message: "a ResourceClaim has not been created from its template",
			advice:  "Check the events of the pods, and the ResourceQuota of the namespace",
		}
	case facts.UnreleasedDevices:
		return resultTexts{
			message:    "its devices are still allocated to pods that have finished",
			nextAction: "Starts when kube-controller-manager has released their ResourceClaims",
		}
	case facts.StartFailed:
		return startFailedTexts(g)
	case facts.ShortLivedPods:
		return shortLivedPodsTexts(g)
	case facts.PurchaseFailed:
		return resultTexts{
			message:    "the purchase of nodes for it has just failed",
			nextAction: "Retrying with the next scheduling cycle",
		}
	}
	return resultTexts{}
}

func finishedTexts(g *gang.Info) resultTexts {
	t := resultTexts{message: "it has finished"}
	if !g.End.At.IsZero() {
		t.message = "it finished on " + date(g.End.At)
	}
	if g.End.State != "" {
		t.message += " (" + g.End.State + ")"
	}
	if gpus := g.Allocated.MilliGPU; gpus > 0 {
		t.message += ", and its pods still hold " + snapshot.FormatGPUs(gpus)
		t.advice = "Delete it when you no longer need its logs"
		if !g.NonPreemptible {
			t.nextAction = "It will be evicted as soon as another workload needs its GPUs"
		}
	}
	return t
}

func shortLivedPodsTexts(g *gang.Info) resultTexts {
	return resultTexts{
		nextAction: "Starts after a pause",
		advice:     "Check what creates and deletes the pods",
		message:    "many pods of namespace " + g.Namespace + " were deleted within seconds of their start",
	}
}

func children(n int) string {
	if n == 1 {
		return "1 child"
	}
	return fmt.Sprintf("%d children", n)
}

func startFailedTexts(g *gang.Info) resultTexts {
	t := resultTexts{nextAction: "Retrying with back-off"}
	switch f := g.StartFailure; f.Action {
	case snapshot.ShareGPU:
		t.message, t.advice = "it got no GPU to share: "+f.Message, "Check NVIDIA's device plugin on the node"
	case snapshot.BindVolume:
		t.message, t.advice = f.Message, volumeAdvice
	case snapshot.ResumeOwner:
		t.message = "the API server refused to resume its owner: " + f.Message
		t.advice = "Check the admission policies for " + g.Kind
	case snapshot.BindPod:
		t.message = "the API server refused to bind one of its pods"
		if f.Node != "" {
			t.message += " to node " + f.Node
		}
		if f.Message != "" {
			t.message += ": " + f.Message
		}
		t.advice = "Check the admission policies for pods/binding"
	}
	return t
}

// missingPodsTexts names the pods of the minimum that have not been created.
func missingPodsTexts(g *gang.Info) (t resultTexts) {
	var missing []string
	for _, grp := range g.Groups {
		one, several := nounOf(g.Gang, grp.Name)
		switch n := g.NotCreated[grp.Name]; {
		case n > 0 && grp.Min == 1:
			missing = append(missing, "the "+one)
		case n > 0:
			missing = append(missing, fmt.Sprintf("%d of %d %s", n, grp.Min, several))
		}
	}
	creator := g.Kind
	if g.Kind == "PodGroup" { // it creates no pods
		creator = "workload that creates the pods"
	}
	t.message, t.advice = "missing: "+strings.Join(missing, ", "), "If this lasts, check the events of the "+creator
	if p := lastToTerminate(g); p != nil {
		t.message += fmt.Sprintf("; pod %s has until %s to terminate", p.Name, clock(p.TerminatesBy))
		t.advice = "If it is not replaced then, check the events of the " + creator
	}
	if g.MissingPodGroup != "" {
		t.message = "its PodGroup " + g.MissingPodGroup + " does not exist"
		t.advice = "Create the PodGroup, if no controller does"
	}
	if len(g.SchedulingGates) > 0 {
		t.message += "; pods have scheduling gates: " + strings.Join(g.SchedulingGates, ", ")
		t.advice = "They are scheduled when the controller that set the gates removes them"
	}
	return t
}

// withStuckPod names a pod that does not terminate, and how to remove it. Until then, it is not replaced.
func withStuckPod(g *gang.Info, t resultTexts) resultTexts {
	if p := g.StuckPod(); p != nil {
		t.message += fmt.Sprintf("; pod %s/%s on node %s should have terminated at %s",
			p.Namespace, p.Name, p.Node, clock(p.TerminatesBy))
		t.advice = fmt.Sprintf("If the node is lost, remove the pod: kubectl delete pod %s --namespace %s --force",
			p.Name, p.Namespace)
	}
	return t
}
