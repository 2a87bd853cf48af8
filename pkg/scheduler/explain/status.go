package explain

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// statusOf returns the status of a gang. The outcome may belong to an equal gang that was tried in its place.
func (x *Explainer) statusOf(o *facts.Outcome, g *gang.Info) plan.Status {
	s := x.outcomeStatus(o, g)
	if s.Reason == plan.Running || s.Reason == plan.WaitingForNodes {
		x.addSpotChoice(o, &s)
	} else if !o.Result.Holds {
		x.addOnDemandWait(o, &s)
	}
	addSafetyNet(g, &s)
	if len(g.Running) > 0 && o.Eviction == nil {
		x.addBlockedDrain(o, &s)
		x.addIdlePolicy(g, &s)
	}
	x.addRisks(o, g, &s)
	x.addHealth(g, &s)
	if g.Split.Pods > 0 && s.Reason != plan.UnmanagedPods {
		caution(&s, "%s", splitText(g.Gang))
	}
	return s
}

// outcomeStatus says what the decision has done with a gang.
func (x *Explainer) outcomeStatus(o *facts.Outcome, g *gang.Info) plan.Status {
	s := plan.StatusOf(o.Gang)
	if e := o.Eviction; e != nil && o.Result.Reason == plan.Running {
		s.Reason, s.Message = plan.Preempted, message.Format("it is being evicted %s", e.Reason)
		if evicted := x.Victims.OfGang[o.ID]; evicted < len(o.Running) {
			verb := "are"
			if evicted == 1 {
				verb = "is"
			}
			s.Reason = plan.Running
			s.Message = plan.Fact{Kind: plan.FactEvictedPods, Amount: int64(evicted), Total: int64(len(o.Running))}.
				In(message.Format("%d of its %s %s being evicted %s", evicted, plan.Count(len(o.Running), "pod"), verb, e.Reason))
		} else if e.Beneficiary != nil {
			s.PreemptedFor = e.Beneficiary.Ref().Mention()
		}
		return s
	}
	r := &o.Result
	s.Provisional, s.ETA = r.Provisional, r.ETA
	switch {
	case r.Reason == plan.Running && slices.ContainsFunc(o.Missing, isExpected):
		expectingStatus(o, &s)
		return s
	case r.Reason == plan.Running && len(o.Missing) > 0 && len(o.Bind) == 0: // Its pods have yet to be created.
		s.Reason = plan.GangIncomplete
		s.Message = message.Plain("capacity is reserved for it, but its pods have not been created yet")
		s.Provisional = true
		return s
	case r.Reason == plan.Running && o.AwaitedVolumes != "" && !minimumStarted(o.Info):
		s.Reason = plan.WaitingForVolumes
		s.Message = message.Format("%s%s", o.AwaitedVolumes, quote(o.Info, o.VolumeProblem))
		s.NextAction = message.Plain("It starts when all of its claims have volumes")
		if o.VolumeProblem != "" {
			s.Advice, s.Obstacle.NeedsAction = volumeAdvice, true
		}
		return s
	case r.Reason == plan.Running:
		x.runningStatus(o, &s)
		x.addQueueProblem(o.Info, &s)
		return s
	}
	return x.waitingStatus(o, g, s)
}

// waitingStatus completes the status of a gang that does not run.
func (x *Explainer) waitingStatus(o *facts.Outcome, g *gang.Info, s plan.Status) plan.Status {
	r := &o.Result
	t := x.resultTexts[o]
	if t == nil {
		t = x.textsOf(o.Gang, r)
		x.resultTexts[o] = t
	}
	s.Reason, s.Message, s.NextAction, s.Advice, s.Background = r.Reason, t.message, t.nextAction, t.advice, t.background
	s.Obstacle = r.Obstacle()
	s.Obstacle.ExceedsAlone = t.exceedsAlone
	s.Obstacle.AwaitsOldPods = r.Cause == facts.MissingPods && hasLeavingPods(g)
	place := maxPlaces + 1
	switch {
	case t.reason != "":
		s.Reason, s.Obstacle = t.reason, plan.Obstacle{NeedsAction: t.needsAction}
	case r.Autoscaler != nil: // Nothing is known about when its nodes come.
		if r.Autoscaler.HasFailed() {
			s.Obstacle.FailedAutoscaler = x.Snapshot.Autoscaler.Name
		}
		if g.AutoscalerRefusal != "" {
			s.Message = s.Message.Then("The autoscaler has refused one of its pods%s", quote(g, g.AutoscalerRefusal))
			s.Advice, s.Obstacle.NeedsAction = message.Plain("Compare the pod template with the autoscaler's node pools and their limits"), true
		}
		x.addNodeGroups(g, r, &s)
	case !r.Holds && r.WaitsForCapacity():
		if place = x.placeOf(g); place <= maxPlaces && !t.withRights.IsZero() {
			s.Background = t.withRights
		}
		x.addStart(o, g, place, &s)
		if place <= maxPlaces {
			x.addRollout(g, r.Limit, &s)
		}
	case r.Reason == plan.WaitingForNodes: // Other workloads may end before the nodes are usable.
		if e := x.Snapshot.StartEstimates[g.ID]; !e.After.IsZero() && e.At.After(x.Snapshot.Now) && e.At.Before(s.ETA) {
			s.NextAction, s.ETA = startsWhen(e), e.At
		}
		x.addFailedZone(g.Gang, &s)
		x.addPreemptionPause(g, r, &s)
		x.addNodeGroups(g, r, &s)
		x.addUnusableGPUs(r, &s)
	}
	s.Obstacle.Wait = r.Wait()
	x.addFaultyNode(r, &s)
	s.ETAIsRetry = r.AwaitsRetry() && s.ETA.Equal(r.ETA)
	x.addRefusal(g, r, &s)
	if place == 1 {
		x.addFragmentation(r, &s)
	}
	if place <= maxPlaces { // The gangs behind these places share one status.
		x.addUpgrade(g, r, g.Minimum, &s)
	}
	if o.AwaitsRestart && g == o.Info && r.Reason == plan.WaitingForNodes {
		caution(&s, "Its missing pods do not fit beside the running ones, so all of its pods will restart elsewhere")
	}
	if g.PreemptedFor != "" {
		s.PreemptedFor = snapshot.Mention(g.PreemptedFor)
		caution(&s, "It was preempted for %s%s", s.PreemptedFor, groundOfStop(g))
		if tool := g.Ray.UndoesSuspensions; tool != "" {
			caution(&s, "Its pods stay pending, because %s undoes suspensions", tool)
		}
	}
	return s
}

func hasLeavingPods(g *gang.Info) bool {
	return g.StuckPod() == nil && slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.EvictionRequested || p.Terminating })
}

var volumeAdvice = message.Plain("Check the StorageClass and the events of the claim")

// minimumStarted reports whether the API server has bound the minimum of a gang. Elsewhere, pods that capmgr is still
// binding also count as running.
func minimumStarted(g *gang.Info) bool {
	started := slices.DeleteFunc(slices.Clone(g.Running), func(p *snapshot.Pod) bool { return p.Started.IsZero() })
	return !slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		return countOf(started, grp.Name) < grp.Min
	})
}

// resultTexts has the three parts of a status: what is in the way, what happens next, and what the user can do.
type resultTexts struct {
	message, nextAction, advice message.Text

	// withRights is the background, followed by why the gang may not preempt the work that uses what it lacks.
	background, withRights message.Text
	// exceedsAlone is kept with the texts, so that it is worked out only once for equal gangs. See plan.Obstacle.
	exceedsAlone bool

	// reason replaces the reason of the result unless it is empty, and needsAction then replaces its obstacle.
	reason      plan.Reason
	needsAction bool
}

func (x *Explainer) textsOf(g *snapshot.Gang, r *facts.Result) *resultTexts {
	if t := cmp.Or(x.podProblemTexts(r), x.busyNodeTexts(r), brokenGroupTexts(r)); t != nil {
		return t
	}
	c := x.causeOf(r)
	t := &resultTexts{message: c.text, background: c.background, exceedsAlone: x.exceedsAlone(r)}
	t.nextAction, t.advice = x.nextSteps(g, r)
	if g.Topology != nil {
		x.addTopology(r, t)
	}
	if r.Holds {
		t.background = message.Sentences(t.background, choiceText(r).Capitalized())
	}
	if r.MaxGPUs > 0 {
		most := plan.Fact{Kind: plan.FactMostGPUs, Amount: r.MaxGPUs}.In(message.Plain(snapshot.FormatMilli(r.MaxGPUs)))
		needs := amountText(plan.FactGangRequest, "", snapshot.GPU, r.Item.Request.MilliGPU)
		if r.Item.Request.MilliGPU <= r.MaxGPUs {
			needs = message.Format("%s in all", snapshot.GPU.Format(r.Item.Gang.Minimum.MilliGPU))
		}
		t.background = message.Sentences(t.message.Capitalized(), t.background)
		t.message = message.Format("it needs %s, but all nodes that may exist have only %s together", needs, most)
	}
	if !r.Holds && (r.Protected != nil || r.WaitsForCapacity()) {
		others := x.othersOf(r)
		t.message = message.Sentences(t.message, others.text)
		t.withRights = x.Phrases.of(g.Queue).withRights.sentences(t.background, others.background)
	}
	return t
}

// unmanagedAdvice is for pods that kube-scheduler schedules: the scheduler name of a pod cannot be changed.
var unmanagedAdvice = message.Plain("Delete these pods, so that KubeRay creates them again")

func unmanagedText(pods int) message.Text {
	return message.Format("%d of its pods are left to kube-scheduler, "+
		"because capmgr's webhook was not available when they were created", pods)
}

// Text returns the facts behind the reason of a result in words.
func (x *Explainer) Text(r *facts.Result) message.Text { return x.causeOf(r).text }

func (x *Explainer) causeOf(r *facts.Result) cause {
	switch {
	case r.Cause != 0:
		return cause{text: causeTexts(r).message}
	case r.OverBudget != nil:
		return overBudgetCause(r.OverBudget)
	case r.Autoscaler != nil:
		return x.autoscalerCause(r)
	}
	if text := x.evictionOrErrorText(r); !text.IsZero() {
		return cause{text: text}
	}
	return x.capacityCause(r)
}

// evictionOrErrorText is empty unless the fit check has failed, or pods have to leave for the gang.
func (x *Explainer) evictionOrErrorText(r *facts.Result) message.Text {
	switch {
	case r.Err != nil && r.Item != nil:
		return message.Format("the fit check failed%s", quote(r.Item.Gang, r.Err.Error()))
	case r.Err != nil:
		return message.Format("the fit check failed%s", message.ForOperators(message.Plain(": "+r.Err.Error())))
	case r.Victims != nil && r.Relocated:
		return message.Format("capmgr is moving %s to other nodes to make room for it", victimsText(r))
	case r.Victims != nil && r.Item != nil && r.Victims[0].Gang == r.Item.Gang:
		return message.Plain("capmgr is evicting some of its elastic pods to make room for the missing pods of its minimum")
	case r.Victims != nil:
		return message.Format("capmgr is evicting %s to make room for it", victimsText(r))
	case r.Reason == plan.WaitingForPreemption && r.Limit != nil:
		return message.Format("it needs %s, and is waiting for evicted pods of %s to terminate",
			limitedAmount(r.Limit, plan.FactGangRequest, "", r.Limit.Requested), message.Queue(r.Limit.Queue.Name))
	case r.Terminating:
		return limitText(r.Limit, false).Then("That includes pods that are terminating")
	}
	return message.Text{}
}

// capacityCause says which limit is in the way, or what the gang lacks on the nodes.
func (x *Explainer) capacityCause(r *facts.Result) (c cause) {
	switch {
	case r.Reason == plan.ExceedsLimit || (r.Limit != nil && r.Item == nil):
		c.text = limitText(r.Limit, true)
	case r.Limit != nil:
		c = cause{limitText(r.Limit, false), x.usersText(r.Limit, r.Item.Gang)}
	case r.Progress != nil && r.Progress.NotAccepted:
		c.text = usableText(r.Progress).Then("No autoscaler has accepted the request")
	case r.Progress != nil:
		c.text = message.Sentences(usableText(r.Progress), awaitedText(r.Progress))
	case r.Purchase != nil && r.Purchase.SavesMoney:
		c.text = message.Plain("new nodes are cheaper than keeping existing ones running")
	case r.Purchase != nil:
		c.text = message.Plain("it does not fit the free capacity")
	case r.Reason == plan.WaitingForPreemption:
		c.text = x.terminatingText(r.Placed)
	case r.Reason == plan.WaitingForNodes:
		c.text = x.upcomingText(r.Placed)
	case r.Reason == plan.TopologyPlacementFailed:
		c.text = topologyText(r)
	case r.Unavailable != nil:
		c = x.unavailableCause(r)
		c.background = message.Sentences(c.background, takeoverText(r), keptNodesText(r.Unavailable))
	case r.Nodes != nil:
		c.text = x.NodesText(r)
	default:
		c.text = message.Plain("there is no free capacity for more than the requested replicas")
	}
	c.text = message.Sentences(c.text, x.modelText(r))
	return c
}

// followedBy makes two statements into two sentences. A statement starts in lower case, because the first one of a status
// follows its reason.
func followedBy(first, second message.Text) message.Text {
	if first.IsZero() {
		return second
	}
	return message.Sentences(first, second.Capitalized())
}

// clock prints a time, with its date if that is not today.
func (x *Explainer) clock(at time.Time) string { return plan.Clock(at, x.Snapshot.Now, "15:04") }

// clock is for times that are usually minutes away.
func clock(at time.Time) string { return at.UTC().Format("15:04") + " UTC" }

// date is for times that may be days away.
func date(at time.Time) string { return at.UTC().Format("Jan 2 at 15:04 MST") }
