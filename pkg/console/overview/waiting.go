package overview

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file finds out why gangs wait, and finds running workloads that waste GPUs or are in conflict with another client.

func (f *finder) checkGang(w waiter) {
	if f.Snapshot.Now.Before(w.Ray.FieldConflictUntil) {
		f.addFieldConflict(w.Gang)
	}
	v := health.Of(f.Snapshot, w.Gang, w.status)
	if w.End != nil && v.Symptom == health.Fine {
		f.checkFinished(w.Gang)
		return
	}
	if v.Pod == "" { // A pod that does not work would explain the idleness.
		f.checkIdleCluster(w.Gang)
		f.checkUnusedGPUs(w.Gang)
	}
	switch {
	case isShutOut(w, v):
		f.addShutOut(w, v)
	case v.Symptom == health.Blocked:
		f.addBlocked(w)
	case v.Symptom != health.Fine:
		f.addVerdict(w, v)
	case waits(w.status):
		f.noteWait(w)
	}
}

// addBlocked reports a wait that only a person can end. Gangs with the same cause share a problem and its remedy.
func (f *finder) addBlocked(w waiter) {
	switch o, reason := w.status.Obstacle, w.status.Reason; {
	case o.WaitsForItself:
		f.waitForAdvice(w)
	case o.FailedAutoscaler != "":
		f.wait("autoscaler", w, f.failedAutoscaler)
	case reason == plan.UnmanagedPods && w.Split.Pods == 0 && !w.LosesScheduler:
		f.wait(webhookID, w, unmanagedPods)
	case reason == plan.ExceedsLimit:
		f.exceedsLimit(w)
	case reason == plan.NonPreemptibleOverQuota:
		f.waitForLimit(w)
	case reason == plan.CapacityUnavailable && o.RefusedNodeGroup != "":
		f.waitForCloud(w)
	case o.ExceedsAlone && !o.NeedsAction:
		f.wait(fmt.Sprintf("exceeds-scaling/%s/%v", w.Queue, o.ScalingLimit), w, f.exceedsScalingLimit)
	case lacksRoom(reason) || reason == plan.NoMatchingNodeGroup:
		f.fitsNowhere(w)
	default:
		f.waitForAdvice(w)
	}
}

// noteWait lists a wait that can end by itself, if an administrator could end it sooner.
func (f *finder) noteWait(w waiter) {
	switch reason := w.status.Reason; {
	case f.isRefusedAtItsTurn(w):
		f.waitForRefusedTurn(w)
	case reason == plan.WaitingForQuota || reason == plan.NonPreemptibleOverQuota:
		f.waitForLimit(w)
	case w.status.Obstacle.AwaitsNodeGroup:
		f.waitForCloud(w)
	case lacksRoom(reason):
		f.waitForOthers(w)
	default:
		f.expected[w.Gang] = true
	}
}

func lacksRoom(reason plan.Reason) bool {
	return reason == plan.NoNodeFits || reason == plan.TopologyPlacementFailed || reason == plan.PurchasesDisabled
}

// waits reports whether a gang is waiting to be scheduled. A gang that is being evicted does not count, because it is still running.
func waits(s *plan.Status) bool { return s.Pending() && s.Reason != plan.Preempted }

// waitForAdvice reports a wait that only a user can end, with the advice from the gang's status.
func (f *finder) waitForAdvice(w waiter) {
	f.wait(string(w.status.Reason)+"/"+w.status.Message.String()+w.status.Advice.String(), w, f.advised)
}

func (f *finder) advised(all []waiter) finding {
	first, state := all[0], "cannot start"
	if first.WasComplete && first.HasRunningPods() {
		state = "lacks pods"
	}
	return finding{
		Class:        KeepsWaiting,
		Cause:        quotedStatus(first, state),
		Effect:       first.LastWarningText(),
		quotesStatus: true,
		Help:         statusText(first.status, first.status.Advice),
		Command:      f.explainCommand(first.Gang),
		Action:       actionOf(first),
	}
}

func (f *finder) exceedsScalingLimit(all []waiter) finding {
	first := all[0]
	return finding{
		Class:  KeepsWaiting,
		Cause:  message.Format("%s exceeds a scaling limit all by itself", workload(first.Ref())),
		Effect: statusText(first.status, first.status.Message),
		remedy: func() (message.Text, suggestion) {
			return statusText(first.status, adviceWithValues(f.Snapshot, f.Plan, first.status)), f.explainCommand(first.Gang)
		},
	}
}

// quotedStatus returns the message of a status after the name of its workload, because the message calls the workload "it".
func quotedStatus(w waiter, predicate string) message.Text {
	return message.Private(w.Namespace, message.Format("%s %s: %s", workload(w.Ref()), predicate, w.status.Message))
}

// waitForOthers reports a gang that will fit when other gangs have ended.
func (f *finder) waitForOthers(w waiter) {
	if w.status.Obstacle.IsBesideEmptyNodes && (w.status.Reason != plan.PurchasesDisabled || !f.fitsQuota(w)) { // More free nodes would not help.
		f.waitForAdvice(w)
		return
	}
	if w.status.Reason == plan.PurchasesDisabled {
		f.wait("full/"+w.Queue, w, func(all []waiter) finding {
			return finding{
				Class:  ResolvesItself,
				Cause:  message.Format("No capacity is free, and no nodes are bought for %s", message.Queue(w.Queue)),
				remedy: f.allowPurchases(all),
				Action: actionOf(all[0]),
			}
		})
		return
	}
	if len(f.Snapshot.NodeGroups) > 0 {
		f.waitForMessage(w)
		return
	}
	f.wait("full", w, func(all []waiter) finding {
		return finding{
			Class:   ResolvesItself,
			Cause:   message.Plain("No capacity is free, and no node group is configured"),
			Help:    message.Plain("Add nodes, or let capmgr buy them"),
			Command: f.initCommand(),
			Action:  actionOf(all[0]),
		}
	})
}

// fitsQuota reports whether the GPU quota of a queue would cover a gang if nothing else ran there.
func (f *finder) fitsQuota(w waiter) bool {
	q, gpus := f.Snapshot.Queue(w.Queue), w.gpus()
	return q != nil && gpus > 0 && gpus <= q.Quota.Of(snapshot.GPU)
}

// initCommand returns the command that prints a configuration with the node groups of the cluster. It has no redirection, which could
// overwrite the configuration that is in use.
func (f *finder) initCommand() suggestion {
	cluster := f.Cluster
	if cluster == "" {
		cluster = "NAME"
	}
	return suggestToOperators(Command("capmgr", "eks", "init", "--cluster", cluster))
}

// exceedsLimit reports a gang that is larger than the limit of its queue.
func (f *finder) exceedsLimit(w waiter) {
	limit := w.status.Obstacle.Limit
	if limit.GPUModel != "" {
		f.waitForModel(w)
		return
	}
	if limit.Queue == "" || limit.Resource != snapshot.GPU {
		f.waitForAdvice(w)
		return
	}
	f.wait("exceeds/"+limit.Queue, w, func(all []waiter) finding {
		who := message.Plain(plan.Count(len(all), "workload") + " exceed")
		if len(all) == 1 {
			who = message.Format("%s exceeds", workload(all[0].Ref()))
		}
		return finding{
			Class:  KeepsWaiting,
			Cause:  message.Format("%s the limit of %s", who, message.Queue(limit.Queue)),
			Effect: message.Plain("The limit is " + snapshot.FormatGPUs(limit.Allowed)),
			remedy: f.raiseLimits("Request less, or raise spec.resources.gpu.limit", KeepsWaiting, all),
		}
	})
}

// waitForLimit reports a gang that has to wait until other gangs of its queue have ended.
func (f *finder) waitForLimit(w waiter) {
	limit := w.status.Obstacle.Limit
	if limit.GPUModel != "" {
		f.waitForModel(w)
		return
	}
	use := f.Plan.Queue(limit.Queue)
	if use == nil {
		f.waitForMessage(w)
		return
	}
	field, queue, d := "limit", message.Queue(limit.Queue), limit.Resource
	cause := useOfLimit(limit, d.Of(use.Allocated), d.Of(use.Promised), d.Format)
	if limit.IsQuota {
		field = "quota"
		cause = message.Format("%s has only %s of its quota left for non-preemptible workloads",
			queue.Capitalized(), d.Format(max(0, limit.Allowed-d.Of(use.NonPreemptible))))
	}
	id := field + "/" + limit.Queue
	if d != snapshot.GPU {
		id += "/" + d.String()
	}
	f.wait(id, w, func(all []waiter) finding {
		class, cause, advice := ResolvesItself, cause, "To end the wait sooner, raise the "+field
		if slices.ContainsFunc(all, func(w waiter) bool { return d.Of(w.minimum()) > limit.Allowed }) { // Waiting does not help.
			class, advice = KeepsWaiting, "Request less, or raise the "+field
			cause = message.Format("The %s of %s is %s, which is too small for a waiting workload", field, queue, d.Format(limit.Allowed))
		}
		return finding{
			Class:  class,
			Cause:  cause,
			remedy: f.raiseLimits(advice, class, all),
			Action: actionOf(all[0]),
		}
	})
}

// useOfLimit says how much of a limit is taken.
func useOfLimit(limit plan.QueueLimit, used, promised int64, format func(int64) string) message.Text {
	queue := message.Queue(limit.Queue).Capitalized()
	if promised > 0 {
		return message.Format("%s uses or has been promised %s, and is limited to %s", queue, format(used+promised), format(limit.Allowed))
	}
	return message.Format("%s uses %s and is limited to %s", queue, format(used), format(limit.Allowed))
}

// waitForMessage reports a wait that needs no action, using the message from the gang's status.
func (f *finder) waitForMessage(w waiter) {
	what := w.status.Message.String()
	if limit := w.status.Obstacle.ScalingLimit; limit != (plan.ScalingLimit{}) { // The message also has the size of the gang.
		what = fmt.Sprint(limit)
	}
	f.wait(string(w.status.Reason)+"/"+what, w, func(all []waiter) finding {
		return finding{
			Class:        ResolvesItself,
			Cause:        quotedStatus(all[0], "has to wait"),
			quotesStatus: true,
			Action:       actionOf(all[0]),
		}
	})
}

// addFieldConflict reports a Ray cluster whose worker groups are also written by another client.
func (f *finder) addFieldConflict(g *snapshot.Gang) {
	running, wanted := 0, 0
	var replicas []string
	for _, group := range g.Groups {
		if group.Workers != nil {
			wanted += group.Workers.DesiredReplicas * group.Workers.Hosts
			replicas = append(replicas, fmt.Sprintf("%s=%d", group.Name, group.Workers.DesiredReplicas))
		}
	}
	for _, p := range g.Members {
		if group := g.Group(p.Group); group != nil && group.Workers != nil && p.Node != "" && !p.Terminating {
			running++
		}
	}
	p := finding{
		Class:  KeepsWaiting,
		Cause:  message.Format("%s keeps overwriting the replicas of %s", g.Ray.FieldConflictManager, workload(g.Ref())),
		Effect: message.Format("It runs with %d of %s", running, plan.Count(wanted, "worker")),
		Help:   message.Plain("Check with capmgr doctor that the webhook works, and then replace replicas in the manifest by this annotation"),
		Command: kubectl(WorkloadPermission("patch", g.Ray.Cluster), "annotate", "raycluster", g.Ray.Cluster.Name,
			"--overwrite", "capmgr.io/desired-replicas="+strings.Join(replicas, ",")),
		Action: message.Format("capmgr does not resize it until %s", Clock(g.Ray.FieldConflictUntil, f.Snapshot.Now)),
	}
	if strings.Contains(strings.ToLower(g.Ray.FieldConflictManager), "argo") {
		p.Help = message.Plain("Check with capmgr doctor that the webhook works, and add this annotation to the Application")
		p.Command = suggestToAll("argocd.argoproj.io/compare-options: ServerSideDiff=true,IncludeMutationWebhook=true")
	}
	f.add("conflict/"+string(g.ID), p)
}

// idleClusterAfter is how long a Ray cluster must be idle before it is reported. It is long enough for interactive users to take a break.
const idleClusterAfter = 30 * time.Minute

// checkIdleCluster finds Ray clusters that hold GPUs, run nothing, and will not be suspended by an idle timeout.
func (f *finder) checkIdleCluster(g *snapshot.Gang) {
	since := g.RayIdleSince()
	if since.IsZero() || f.Snapshot.Now.Sub(since) < idleClusterAfter || g.Ray.ServesTraffic {
		return
	}
	hasTimeout, drivers := g.Ray.IdleTimeout > 0 || g.Ray.IdleTermination.After > 0, g.Ray.Status.Drivers
	if hasTimeout && drivers == snapshot.NotInUse {
		return
	}
	gpus, hourly := f.heldBy(g)
	if gpus == 0 {
		return
	}
	p := finding{
		Class: Wastes,
		Since: since,
		Cause: message.Format("%s holds %s and runs nothing", workload(g.Ref()), snapshot.FormatGPUs(gpus)),
		Help:  message.Plain("Give it an idle timeout, so that capmgr suspends it"),
		Command: kubectl(WorkloadPermission("patch", g.Ray.Cluster), "annotate", "raycluster", g.Ray.Cluster.Name,
			"capmgr.io/idle-timeout=30m"),
	}
	if drivers == snapshot.InUse {
		p.Cause = message.Format("%s holds %s and runs only a driver", workload(g.Ref()), snapshot.FormatGPUs(gpus))
	}
	if hasTimeout || drivers == snapshot.InUse {
		p.Help, p.Command = message.Format("Ask its owners in namespace %s whether they still need it", g.Namespace), f.explainCommand(g)
	}
	p.Effect = f.costSince(hourly, since)
	f.add("idle/"+string(g.ID), p)
}

// cleanupTime is how long an operator may take to delete the pods of a finished workload.
const cleanupTime = 2 * time.Minute

// checkFinished reports a workload that has finished and whose pods still hold GPUs.
func (f *finder) checkFinished(g *snapshot.Gang) {
	gpus, hourly := f.heldBy(g)
	if gpus == 0 || f.Snapshot.Now.Sub(g.End.At) < cleanupTime {
		return
	}
	p := finding{
		Class:   Wastes,
		Since:   g.End.At,
		Cause:   message.Format("%s has finished but still holds %s", workload(g.Ref()), snapshot.FormatGPUs(gpus)),
		Effect:  f.costSince(hourly, g.End.At),
		Help:    message.Plain("Delete it when its logs are no longer needed"),
		Command: f.explainCommand(g),
	}
	if g.Kind == "RayJob" {
		p.Help = message.Sentences(p.Help, message.Plain("If future jobs set shutdownAfterJobFinishes, KubeRay frees their GPUs automatically"))
	}
	if !g.NonPreemptible {
		p.Action = message.Plain("capmgr evicts it as soon as another workload needs the GPUs")
	}
	f.add("finished/"+string(g.ID), p)
}

// heldBy returns the thousandths of GPUs that the running pods of a gang hold, and what these pods cost per hour.
func (f *finder) heldBy(g *snapshot.Gang) (gpus int64, hourly snapshot.Dollars) {
	for _, p := range g.Members {
		if p.Node != "" && !p.Terminating {
			gpus += p.Request.MilliGPU
			hourly += f.tariff.HourlyCharge(p)
		}
	}
	return gpus, hourly
}

// costSince says what a workload costs per hour, and what it has cost since the given time. A zero time leaves out the second part.
func (f *finder) costSince(hourly snapshot.Dollars, since time.Time) message.Text {
	switch {
	case hourly == 0:
		return message.Text{}
	case since.IsZero():
		return message.Format("It costs %s/h", Hourly(hourly))
	}
	total := costOf(hourly, max(0, f.Snapshot.Now.Sub(since)))
	return message.Format("It costs %s/h, and has wasted %s so far", Hourly(hourly), Sum(total))
}

// checkUnusedGPUs finds workloads that hold GPUs and do not use them, as capmgr-agent reports. It skips the Ray clusters
// that checkIdleCluster has already reported.
func (f *finder) checkUnusedGPUs(g *snapshot.Gang) {
	if f.causes["idle/"+string(g.ID)] != nil || g.Ray.ServesTraffic {
		return
	}
	held, unused, hourly, since := int64(0), int64(0), snapshot.Dollars(0), time.Time{}
	for _, p := range g.Members {
		if p.Node == "" || p.Terminating {
			continue
		}
		held += p.Request.MilliGPU
		if p.GPUsUnusedSince.IsZero() || f.Snapshot.Now.Sub(p.GPUsUnusedSince) < idleClusterAfter {
			continue
		}
		unused += p.Request.MilliGPU
		hourly += f.tariff.HourlyCharge(p)
		if p.GPUsUnusedSince.After(since) {
			since = p.GPUsUnusedSince
		}
	}
	if unused == 0 {
		return
	}
	p := finding{
		Class:   Wastes,
		Since:   since,
		Cause:   message.Format("%s does not use %s", workload(g.Ref()), snapshot.GPU.FormatOf(unused, held)),
		Help:    message.Format("Ask its owners in namespace %s whether they still need it", g.Namespace),
		Command: f.explainCommand(g),
	}
	if unused < held {
		p.Help = message.Format("Ask its owners in namespace %s to request %s", g.Namespace, snapshot.FormatGPUs(held-unused))
	}
	if hourly > 0 {
		p.Effect = message.Format("They cost %s/h", Hourly(hourly))
	}
	f.add("unused/"+string(g.ID), p)
}

func costOf(hourly snapshot.Dollars, d time.Duration) snapshot.Dollars {
	return snapshot.Dollars(float64(hourly) * d.Hours())
}

// actionOf returns what happens next to a gang, according to its status.
func actionOf(w waiter) message.Text { return statusText(w.status, w.status.NextAction) }

func kindOf(g *snapshot.Gang) string { return strings.ToLower(g.Kind) }
