package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/judge"
)

// A failureStory is played with each provider. In its events, a line with a size such as "@48xlarge" is repeated for each node group of
// that size.
type failureStory struct{ name, events string }

// failureWorkloads has the cluster, apart from its node groups, and the files that the stories create.
const failureWorkloads = `
nodes: [{name: cpu-1, type: m5.4xlarge}]
queues:
- {name: a, quota: 8, gpus: 8}
- {name: b, quota: 16, gpus: 16}
- {name: department, quota: 8, gpus: 8}
- {name: c, parent: department, quota: 0}
- {name: d, parent: department, quota: 0}
-- big-in-c --
pods: [{name: big, queue: c, cpu: 64, gpus: 8}]
-- first-in-d --
pods: [{name: first, queue: d, cpu: 2, gpus: 1}]
-- second-in-d --
pods: [{name: second, queue: d, cpu: 2, gpus: 1}]
-- unlike --
pods: [{name: unlike, queue: a, cpu: 60, gpus: 8, annotations: {capmgr.io/expected-runtime: 10m}}]
-- third --
pods: [{name: third, queue: a, cpu: 2, gpus: 1}]
-- big --
pods: [{name: big, queue: a, cpu: 64, gpus: 8, annotations: {capmgr.io/expected-runtime: 10m}}]
-- train --
rayClusters: [{name: train, queue: a, workers: [{name: gpu, replicas: 8, min: 8, max: 8, cpu: 3, gpus: 1}]}]
-- first --
pods: [{name: first, queue: a, cpu: 2, gpus: 1}]
-- second --
pods: [{name: second, queue: a, cpu: 2, gpus: 1}]
-- api --
pods: [{name: api-1, queue: b, priority: inference, cpu: 2, gpus: 1}, {name: api-2, queue: b, priority: inference, cpu: 2, gpus: 1}]
-- pinned --
rayClusters:
- name: pinned
  queue: a
  workers: [{name: gpu, replicas: 8, min: 8, max: 8, cpu: 3, gpus: 1, nodeSelector: {topology.kubernetes.io/zone: us-east-1a}}]
-- other --
pods: [{name: other, queue: b, cpu: 2, gpus: 1}]
`

func playFailureStories(t *testing.T, stories []failureStory, settings ...string) {
	t.Helper()
	for _, story := range stories {
		for _, provider := range []string{"karpenter", "aws"} {
			t.Run(story.name+"/"+provider, func(t *testing.T) {
				archive := txtar.Parse([]byte(story.scenario(provider, settings...)))
				s, err := newScenario(archive)
				if err != nil {
					t.Fatal(err)
				}
				if output, err := s.runAll(eventsOf(archive)); err != nil {
					t.Errorf("%v\n%s", err, output)
				}
				for _, report := range s.brokenGuarantees() {
					t.Error(report)
				}
			})
		}
	}
}

// scenario offers four sizes in three zones. The settings are further lines of the configuration.
func (story failureStory) scenario(provider string, settings ...string) string {
	var config, groups, events strings.Builder
	bySize := map[string][]string{}
	add := func(name, size, source, zones string) {
		bySize[size] = append(bySize[size], name)
		fmt.Fprintf(&config, "- {name: %s, provider: %s, %s, maxNodes: 40}\n", name, provider, source)
		fmt.Fprintf(&groups, "  %s: {type: g5.%s, %s, taints: ['nvidia.com/gpu:NoSchedule']}\n", name, size, zones)
	}
	for _, size := range []string{"xlarge", "2xlarge", "12xlarge", "48xlarge"} {
		if provider == "karpenter" {
			add("g5-"+size, size, "karpenter: {nodePool: gpu}, instanceType: g5."+size, "zones: [us-east-1a, us-east-1b, us-east-1c]")
			continue
		}
		for _, zone := range []string{"a", "b", "c"} {
			name := "g5-" + size + "-" + zone
			add(name, size, "aws: {autoScalingGroup: "+name+"}", "zone: us-east-1"+zone)
		}
	}
	fmt.Fprintln(&config, strings.Join(settings, "\n"))
	for line := range strings.Lines(story.events + "\n") {
		before, rest, hasSize := strings.Cut(line, "@")
		size, after, _ := strings.Cut(strings.TrimSpace(rest), " ")
		for _, name := range bySize[size] {
			fmt.Fprintln(&events, before+name, after)
		}
		if !hasSize {
			events.WriteString(line)
		}
	}
	return `-- config.yaml --
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {maxHourlyCost: 30}}
limits: {maxSparePercent: 0}
nodeGroups:
` + config.String() + "-- cluster.yaml --\ncloud:\n" + groups.String() + failureWorkloads + "-- events --\njudge-guarantees\n" + events.String()
}

func TestAccountQuota(t *testing.T) {
	playFailureStories(t, []failureStory{
		{"smaller purchases go ahead", `vcpu-quota 64
create big
pass 2h10m
expect-text pod/big need 192 vCPUs of the EC2 quota "Running On-Demand G and VT instances"
expect-headline has no room for a g5.48xlarge
create api
pass 5m
expect-bound api 2`},
		{"the quota is named during a wait for cheaper nodes", `refuse @xlarge insufficient capacity
refuse @2xlarge quota exceeded
create first
pass 1m
expect-text pod/first times as much
expect-text pod/first need 8 vCPUs of the EC2 quota`},
		{"partial launches become rare", `vcpu-quota 20
create train
pass 6h
expect-purchases @xlarge 40
expect-purchases @2xlarge 8
expect-text raycluster/train need 32 vCPUs`},
	})
}

func TestBrokenZone(t *testing.T) {
	playFailureStories(t, []failureStory{
		{"another zone is tried after one timeout", `cut-off-zone us-east-1a
create api
pass 17m
expect-text pod/api-1 Earlier nodes in us-east-1a did not become usable
pass 4m
expect-bound api 2
expect-purchases @2xlarge 0
expect-overview bought in us-east-1a did not become usable
expect-headline Healthy`},
		{"the zone is avoided after its requests are gone", `cut-off-zone us-east-1a
create api
pass 30m
delete pod/api-1
delete pod/api-2
pass 30h restart
create train
pass 5m
expect raycluster/train Running`},
		{"two zones of three", `cut-off-zone us-east-1a
cut-off-zone us-east-1b
create api
pass 45m
expect-bound api 2
create train
pass 5m
expect raycluster/train Running`},
		{"a workload that needs the zone holds up nobody else", `cut-off-zone us-east-1a
create pinned
pass 12h
expect-headline No new node becomes usable in us-east-1a
expect-text raycluster/pinned in us-east-1a do not become usable
create api
pass 5m
expect-bound api 2
delete pod/api-1
delete pod/api-2
pass 48h
expect-total-cost 50
reconnect-zone us-east-1a
pass 80m
expect raycluster/pinned Running
expect-headline Healthy`},
		{"the failed zone is not closed", `cut-off-zone us-east-1a
create api
pass 30m
reconnect-zone us-east-1a
create pinned
pass 5m
expect raycluster/pinned Running`},
		{"the advice names a group that was tried", `boot-time @48xlarge 1000h
create big
pass 31m
create other
pass 1m
expect-text pod/other the nodes of node group g5-48xlarge`},
		{"the image is suspected after two zones", `cut-off-zone us-east-1a
cut-off-zone us-east-1b
cut-off-zone us-east-1c
create train
pass 32m
expect-headline No new node becomes usable
expect-overview Nodes have failed in us-east-1a, us-east-1b
expect-overview scale-down-disabled=true
expect-text raycluster/train the nodes of node group g5-xlarge
pass 60h
expect-total-cost 50
reconnect-zone us-east-1a
reconnect-zone us-east-1b
reconnect-zone us-east-1c
pass 80m
expect raycluster/train Running
pass 2h
expect-headline Healthy`},
	})
}

// firstRefusal lets the small job overtake the large one 30 minutes after the cloud has refused it. Room is held again an hour later.
const firstRefusal = `
pass 10m
create first
pass 15m
expect pod/first WaitingForQuota
pass 10m
expect pod/first Running
expect-headline g5.48xlarge
`

// secondRefusal empties the queue once more. The next pause lasts for two hours.
const secondRefusal = `pass 90m
create second
pass 1h
expect pod/second WaitingForQuota
finish pod/first
pass 25m
expect pod/second WaitingForQuota
pass 20m
expect pod/second Running
pass 90m
create third
pass 5m
expect pod/third Running
`

// refusedCanary lets small jobs start after the first and the second pause, although the first job still runs.
const refusedCanary = `pass 90m
create second
pass 6m
expect pod/second Running
pass 3h
create third
pass 6m
expect pod/third Running
`

const soldOut = "refuse @48xlarge insufficient capacity\n"

func largeJobStories(afterPause string) []failureStory {
	return []failureStory{
		{"sold out", soldOut + "create big" + firstRefusal + afterPause + `expect-text pod/big insufficient capacity for g5.48xlarge
expect-overview insufficient capacity for g5.48xlarge`},
		{"above the quota", "vcpu-quota 64\ncreate big" + firstRefusal + afterPause + `expect-text pod/big no room for its 192 vCPUs
expect-overview no room for its 192 vCPUs`},
		{"two different large jobs", soldOut + "create big\ncreate unlike" + firstRefusal + afterPause},
	}
}

func TestRefusedLargeJobWithoutRoomForACanary(t *testing.T) {
	playFailureStories(t, largeJobStories(secondRefusal), "queues: {a: {scaling: {maxGPUs: 8}}}")
}

func TestRefusedLargeJob(t *testing.T) {
	playFailureStories(t, largeJobStories(refusedCanary))
	playFailureStories(t, []failureStory{
		{"room is held once a canary is launched", soldOut + "create big" + firstRefusal + `accept @48xlarge
pass 90m
create second
pass 3h restart
expect pod/second WaitingForQuota
expect-total-cost 8
finish pod/first
pass 6m
expect pod/big Running`},
		{"its nodes never join", `boot-time @48xlarge 1000h
create big
pass 10m
create first
pass 3h
expect pod/first Running
expect-text pod/big did not work
create second
pass 21m
expect pod/second Running`},
		{"the pause survives a crash", soldOut + "create big" + firstRefusal + "pass 20m crash\ncreate second\npass 5m\nexpect pod/second Running"},
		{"a short shortage costs no turn", soldOut + `create big
pass 10m
create first
pass 10m
expect-text pod/first insufficient capacity for g5.48xlarge
expect-headline no capacity for g5.48xlarge
accept @48xlarge
pass 8m
expect pod/big Running`},
		{"free room is used during the pause", soldOut + "create big" + firstRefusal + `accept @48xlarge
finish pod/first
pass 6m
expect pod/big Running`},
		{"the limit of a parent", soldOut + `create big-in-c
pass 10m
create first-in-d
pass 15m
expect pod/first WaitingForQuota
pass 10m
expect pod/first Running
pass 90m
create second-in-d
pass 6m
expect pod/second Running`},
	})
}

func TestBackoffsSurviveAChangeOfRelease(t *testing.T) {
	playFailureStories(t, []failureStory{
		{"a broken image", `boot-time @xlarge 1000h
boot-time @2xlarge 1000h
boot-time @12xlarge 1000h
boot-time @48xlarge 1000h
create train
pass 6h
pass 1m rollback
expect-headline No new node becomes usable
pass 3h
expect-purchases @xlarge 23`},
		{"a broken zone", `cut-off-zone us-east-1a
create api
pass 16m
pass 5m rollback
expect-bound api 2
create train
pass 5m
expect raycluster/train Running`},
		{"partial launches", "vcpu-quota 20\ncreate train\npass 4h\npass 2h rollback\nexpect-purchases @xlarge 40"},
		{"a refused job", soldOut + "create big" + firstRefusal + "pass 1m rollback\naccept @48xlarge\nfinish pod/first\npass 6m\nexpect pod/big Running"},
	})
}

func TestJudgeObjectsToNeedlessWaits(t *testing.T) {
	omitPurchasesOf := func(name string) func(*plan.Plan) {
		return func(p *plan.Plan) {
			p.Steps = slices.DeleteFunc(p.Steps, func(step plan.Step) bool {
				request, isPurchase := step.(plan.CreateCapacityRequest)
				return isPurchase && strings.HasPrefix(request.Gang.Name, name)
			})
		}
	}
	for _, c := range []struct {
		name, before, after string
		fault               func(*plan.Plan)
	}{
		{"beside a job above the quota", "vcpu-quota 64\ncreate big\npass 2h\ncreate api", "pass 56m", omitPurchasesOf("api")},
		{"after a timeout in one zone", "cut-off-zone us-east-1a\ncreate api\npass 5m", "pass 3h", omitPurchasesOf("api")},
		{"behind a refused job", soldOut + "create big\npass 130m\ncreate first", "pass 3h", omitPurchasesOf("first")},
	} {
		t.Run(c.name, func(t *testing.T) {
			archive := txtar.Parse([]byte(failureStory{events: c.before}.scenario("karpenter")))
			s, err := newScenario(archive)
			if err != nil {
				t.Fatal(err)
			}
			play(t, s, string(eventsOf(archive)))
			s.planted.plan = c.fault
			play(t, s, c.after)
			isNeedless := func(v judge.Violation) bool { return v.Rule == "work waits although its nodes are on sale" }
			if !slices.ContainsFunc(s.guarantees.Violations, isNeedless) {
				t.Errorf("the judge accepts this history:\n%s", s.guarantees.Timeline)
			}
		})
	}
}
