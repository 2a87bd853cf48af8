package explain

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// pausedWorkloadTexts also names the pauses of a queue and its ancestors. The queue is nil if there are none.
func pausedWorkloadTexts(g *gang.Info, q *queue.Queue) resultTexts {
	subject := message.Plain("it")
	if g.Kind == "Pod" && g.PodOwner.UID != "" { // The annotation is not on the pod, so the user has to look elsewhere.
		subject = message.Plain("its owner")
	}
	t := resultTexts{
		message: message.Format("%s is paused%s", subject, message.Private(g.Namespace, message.Plain(g.Pause.Quoted()))),
		advice:  message.Plain("To end the pause, remove the annotation capmgr.io/paused"),
	}
	if q != nil {
		t.message = message.Join(", and ", t.message, pausedQueueTexts(q).message)
		t.advice = message.Plain("To end its own pause, remove the annotation capmgr.io/paused. Only an administrator can end the pause of a queue")
	}
	return t
}

// pausedQueueTexts names a paused queue and its paused ancestors. It shows their texts even to users who may not see them, because these
// were written for all whose work waits. It promises no start, because nothing has looked for capacity.
func pausedQueueTexts(q *queue.Queue) resultTexts {
	var pauses []message.Text
	for ; q != nil; q = q.Parent.PausedBy() {
		subject := message.Format("queue %s", message.QueueName(q.Name)).Or(message.Plain("a queue above its own"))
		pauses = append(pauses, message.Format("%s is paused%s", subject, q.Pause.Quoted()))
	}
	return resultTexts{
		message:    message.Join(", and ", pauses...),
		nextAction: message.Plain("It gets its turn after an administrator has ended the pause"),
	}
}

// pausedSteps tells a paused gang if it could not start anyway, so that its user can repair that during the pause.
func (x *Explainer) pausedSteps(r *facts.Result) (action, advice message.Text) {
	t, g := causeTexts(r), r.Gang
	if r.EnlargesService {
		t.advice = t.advice.Then("The new version is larger than the service was when the pause began. To finish the update now, keep that size")
	}
	refusal := facts.RefusalIfNew(x.Snapshot, x.Queues, g)
	if refusal == nil || len(g.Running) > 0 {
		return t.nextAction, t.advice
	}
	_, advice = x.nextSteps(g.Gang, refusal)
	return message.Format("Even after the pause, it cannot start, because %s", x.Text(refusal)), message.Sentences(advice, t.advice)
}
