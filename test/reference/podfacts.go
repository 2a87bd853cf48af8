package reference

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// podPhrases are the phrases that count a gang's pods or say what the pods need.
var podPhrases = []phrase{
	newPhrase("the scheduled pods", `its <n> pods are scheduled`, func(s statement) {
		isOneOf(s, 1, len(s.scheduled(s.gang.roles)))
	}),
	newPhrase("the running pods", `<n> of <n> <pods>(?: and | run\b)`, func(s statement) {
		roles := s.gang.rolesCalled(s.words[3])
		isOneOf(s, 1, len(s.scheduled(roles)))
		// Pods beyond the minimum need not count before they have been created.
		isBetween(s, 2, count(roles, (*role).members), count(roles, func(r *role) int { return max(r.desired, r.members()) }))
	}),
	newPhrase("the minimum", `\d <pods> run, and the minimum is <n>`, func(s statement) {
		isOneOf(s, 2, count(s.gang.rolesCalled(s.words[1]), func(r *role) int { return r.minimum }))
	}),
	newPhrase("the missing pods", `some of its pods have not been created: [^.]*`, checkMissing),
	newPhrase("the pods that fit", `<n> of <n> (?:missing )?<pods> fit`, checkFit),
	newPhrase("the needs of a pod", `(?:needs |(?:pod|worker|head) \()<amount>(?: on one node|, but no node|, but \d+ node| and|, \d|\) fits)`,
		func(s statement) {
			var needs []float64
			for _, p := range s.gang.collect(func(r *role) []*pod { return slices.Concat(r.running, r.pending, r.absent) }) {
				needs = append(needs, p.needs.in(s.words[2]))
			}
			isOneOf(s, 1, needs...)
		}),
	newPhrase("the needs of the gang", `needs <amount>(?:, but (?:queue|non-preemptible|all nodes)|, and is waiting)`, func(s statement) {
		var needs []float64
		for _, pods := range s.requests() {
			needs = append(needs, sum(pods).in(s.words[2]))
		}
		isOneOf(s, 1, needs...)
	}),
	newPhrase("its victims", `evicting <n> pods? of`, func(s statement) {
		evicted, isShared := slices.Clone(s.leftovers[s.gang]), false
		for _, e := range s.evictions {
			if e.beneficiary == s.gang {
				evicted, isShared = append(evicted, e.pods...), isShared || e.isShared
			}
		}
		if len(evicted) == 0 { // A gang that is idle or below its minimum may give way to several others, but the step names only the first.
			for _, e := range s.evictions {
				if e.isShared || len(e.gang.missing()) > 0 {
					isBetween(s, 1, 1, len(s.leaving))
					return
				}
			}
		}
		hasMinimum := !slices.ContainsFunc(s.gang.missing(), func(p *pod) bool { return s.nodeOf(p) == nil })
		if isShared || hasMinimum { // The status may be about one elastic unit, and others have victims too.
			isBetween(s, 1, 1, len(evicted))
		} else {
			isOneOf(s, 1, len(evicted))
		}
	}),
	newPhrase("its evicted pods", `<n> of its <n> pods are being evicted`, func(s statement) {
		running := s.gang.running()
		leaving := without(running, without(running, s.leaving))
		// The other hosts of an interrupted replica are removed by a resize, and not evicted for the reason that the status gives.
		evicted := slices.DeleteFunc(slices.Clone(leaving), func(p *pod) bool {
			return p.role.unit > 1 && !p.lostHolder && s.world.Decided().Node(p.node.name()).Interruption == ""
		})
		isOneOf(s, 1, len(leaving), len(evicted))
		isOneOf(s, 2, len(running))
	}),
}

// rolesCalled returns the roles that a noun in a status refers to. Statuses do not distinguish between the Jobs of a JobSet.
func (g *gang) rolesCalled(noun string) []*role {
	noun = strings.Replace(strings.TrimSuffix(noun, "s"), "workers ", "worker ", 1)
	return slices.DeleteFunc(slices.Clone(g.roles), func(r *role) bool {
		isMeant := noun == "pod" || noun == r.name+" pod" || noun == "worker of group "+r.name ||
			noun == "head" && r == g.roles[0] || noun == "worker" && r != g.roles[0] ||
			g.kind == "JobSet" && noun == r.name[:strings.LastIndex(r.name, "-")]+" pod"
		return !isMeant
	})
}

// members counts the pods of a role that exist and have no scheduling gates.
func (r *role) members() int {
	isGated := func(p *pod) bool { return len(p.object.Spec.SchedulingGates) > 0 }
	return len(r.running) + len(slices.DeleteFunc(slices.Clone(r.pending), isGated))
}

func count(roles []*role, of func(*role) int) (n int) {
	for _, r := range roles {
		n += of(r)
	}
	return n
}

func ofRoles(pods []*pod, roles []*role) []*pod {
	return slices.DeleteFunc(slices.Clone(pods), func(p *pod) bool { return !slices.Contains(roles, p.role) })
}

// scheduled returns the pods of some roles that run, or that the plan binds.
func (d *decision) scheduled(roles []*role) []*pod {
	pods := slices.Clone(d.running)
	for _, a := range d.bound {
		pods = append(pods, a.pod)
	}
	return ofRoles(pods, roles)
}

// requests returns the sets of pods that a status can be about. These are the gang's minimum, the missing part of the minimum, and the next
// unit of each role.
func (s statement) requests() [][]*pod {
	if s.status.Reason != plan.Running {
		return [][]*pod{s.gang.missing(), s.gang.minimum()}
	}
	var units [][]*pod
	for _, r := range s.gang.roles {
		for size := 1; size <= r.unit; size++ { // Part of the unit may already be running.
			units = append(units, r.next(size))
		}
	}
	return units
}

var missingPods = newPhrase("", `<n> of <n> <pods>`, nil).pattern

func checkMissing(s statement) {
	for _, s.words = range missingPods.FindAllStringSubmatch(s.words[0], -1) {
		roles := s.gang.rolesCalled(s.words[3])
		isOneOf(s, 1, count(roles, func(r *role) int {
			if r.segmentSize > 0 && r.members() >= r.minimum { // The pods of another segment do not complete a broken one.
				return len(without(r.next(r.minimum-len(r.running)), r.pending))
			}
			return max(0, r.minimum-r.members())
		}))
		isOneOf(s, 2, count(roles, func(r *role) int { return r.minimum }))
	}
}

// checkFit checks that at least as many pods fit as the status says. More may fit, because the status also leaves room for the gang's other
// roles.
func checkFit(s statement) {
	if s.status.Reason == plan.Running {
		return
	}
	missing := ofRoles(s.gang.missing(), s.gang.rolesCalled(s.words[3]))
	isBetween(s, 1, 0, len(missing)-1)
	isOneOf(s, 2, len(missing))
	// The count ignores the topology, which a status mentions only once the nodes have room for all pods.
	q := question{staying: without(s.running, s.leaving), allows: func(*pod, *node) bool { return true }, ignoresTopology: true, liftsGates: true}
	if q.pods = missing[:min(int(s.number(1)), len(missing))]; !slices.ContainsFunc(q.pods, (*pod).dependsOnOrder) {
		if _, fits := s.placeBeyondLimits(q); !fits {
			s.isWrong("fewer fit")
		}
	}
}
