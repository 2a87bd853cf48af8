package generate

import (
	"fmt"
	"time"
)

// A trouble begins at the given time, unless it has a time of its own. It is over three days later at the latest.
type trouble func(t team, d dice, at time.Duration) episode

// troubles has what goes wrong, and how often it does in a fortnight.
var troubles = []struct {
	draw  trouble
	times []int
}{
	{team.drawMishap, []int{6, 10, 14}},
	{team.drawInterruption, []int{2, 6}},
	{team.drawShortage, []int{1, 2, 3}},
	{team.drawDrift, []int{0, 1, 2}},
	{team.drawBrokenNodes, []int{0, 0, 1}},
	{team.drawFailedStart, []int{0, 1}},
	{team.drawSlip, []int{0, 1}},
	{team.drawRestart, []int{2, 4}},
	{team.drawBusyDay, []int{0, 1}},
	{team.drawAccountQuota, []int{0, 1}},
	{team.drawBrokenZone, []int{0, 1}},
}

func (t team) drawTroubles(d dice) (all []episode) {
	for _, kind := range troubles {
		for range oneOf(d, kind.times...) {
			at := d.span(time.Hour, 11*day)
			if len(all) > 0 && d.chance(0.3) { // Two things go wrong at a time.
				at = oneOf(d, all...).events[0].at + d.span(0, 20*time.Minute) - 5*time.Minute
			}
			if e := kind.draw(t, d, at); len(e.events) > 0 { // Fixed nodes are spared the troubles of a cloud.
				all = append(all, e)
			}
		}
	}
	return all
}

func (team) drawMishap(d dice, at time.Duration) (e episode) {
	kind := oneOf(d, "node-vanishes", "node-hangs", "node-is-drained", "pod-is-deleted", "pod-is-evicted", "job-fails", "head-is-lost")
	e.at(at, "mishap %s %s %d", kind, oneOf(d, "train.*worker", "train.*worker", "chat|web", ".*worker|notebook"), d.between(0, 99))
	return e
}

func (team) drawInterruption(d dice, at time.Duration) (e episode) {
	for range oneOf(d, 1, 1, 3) {
		e.at(at, "mishap spot-is-interrupted . %d", d.between(0, 99))
	}
	return e
}

func (t team) drawShortage(d dice, at time.Duration) episode {
	end := at + d.span(5*time.Minute, oneOf(d, time.Hour, 3*time.Hour, 12*time.Hour))
	return t.sellOut(d, at, end, oneOf(d, market.hasOneGPU, market.hasOneGPU,
		func(m market) bool { return m.capacityType == "spot" || m.size == "xlarge" },
		func(m market) bool { return m.size == "12xlarge" },
		func(m market) bool { return m.size != "48xlarge" }))
}

// drawBusyDay sells out the small sizes for a working day, because the cloud's other customers keep the same hours as the team. The peak
// of the service and the small jobs then share large nodes for hours, which a shortage at a random time hardly ever brings about.
func (t team) drawBusyDay(d dice, _ time.Duration) episode {
	morning := time.Duration(oneOf(d, workdays[1:]...)) * day
	return t.sellOut(d, morning-d.span(0, time.Hour), morning+d.span(8*time.Hour, 12*time.Hour), market.hasOneGPU)
}

func (t team) sellOut(d dice, at, end time.Duration, isSoldOut func(market) bool) (e episode) {
	for _, g := range t.groups {
		if isSoldOut(g) {
			e.at(at, "deliver %s %d insufficient capacity", g.name, oneOf(d, 0, 0, 0, 1))
			e.at(end, "accept %s", g.name)
		}
	}
	return e
}

func (t team) drawDrift(_ dice, at time.Duration) (e episode) {
	for _, g := range t.groups {
		e.at(at, "drift-all %s", g.name)
	}
	return e
}

// drawBrokenNodes keeps all new instances from joining. capmgr can see the repair only if it changes the node class.
func (t team) drawBrokenNodes(d dice, at time.Duration) (e episode) {
	end, changesClass := at+d.span(2*time.Hour, 60*time.Hour), d.chance(0.5)
	for _, g := range t.groups {
		e.at(at, "boot-time %s 1000h", g.name)
		if e.at(end, "boot-time %s 4m", g.name); changesClass {
			e.at(end, "template %s repaired", g.name)
		}
	}
	return e
}

// drawAccountQuota lets the account run small nodes for most of the team's GPUs, but no g5.48xlarge. A job that needs one waits meanwhile.
func (t team) drawAccountQuota(d dice, at time.Duration) episode {
	e := withFile("huge", rayJobOf("huge", "research", 0, rayWorkers("gpu", 1, 1, 1, 8)))
	end := at + d.span(2*time.Hour, oneOf(d, 8*time.Hour, 30*time.Hour))
	e.at(at, "vcpu-quota %d", min(188, 4*t.gpus+oneOf(d, 0, 48, 96)))
	if t.research >= 8 {
		e.at(at, "create huge")
		e.at(end, "complete rayjob/huge")
	}
	e.at(end, "vcpu-quota 0")
	return e
}

// drawBrokenZone keeps the new instances of one zone from joining. capmgr buys in the first zone unless it has a reason not to.
func (team) drawBrokenZone(d dice, at time.Duration) (e episode) {
	zone := oneOf(d, "us-east-1a", "us-east-1a", "us-east-1b")
	e.at(at, "cut-off-zone %s", zone)
	e.at(at+d.span(2*time.Hour, 60*time.Hour), "reconnect-zone %s", zone)
	return e
}

// drawFailedStart returns a job whose workers never start. Its owner deletes it in the end.
func (team) drawFailedStart(d dice, at time.Duration) episode {
	e := withFile("broken", rayJobOf("broken", "dev", 0, rayWorkers("gpu", 2, 2, 2, 1)))
	e.at(at, "containers broken.*worker %s", oneOf(d, "no-image", "no-secret", "no-address"))
	e.at(at, "create broken")
	e.at(at+d.span(2*time.Hour, 60*time.Hour), "complete rayjob/broken")
	return e
}

func (team) drawSlip(d dice, at time.Duration) (e episode) {
	queue := fmt.Sprint("queue/", oneOf(d, "prod", "research", "dev"))
	e.at(at, "slip %s %s", queue, oneOf(d, "deleted", "one-gpu", "no-quota", "only-gpus", "parent", "namespaces", "scaling", "budget"))
	e.at(at+d.span(5*time.Minute, oneOf(d, time.Hour, 8*time.Hour)), "correct %s", queue)
	return e
}

func (team) drawRestart(_ dice, at time.Duration) (e episode) {
	e.at(at, "restart")
	return e
}
