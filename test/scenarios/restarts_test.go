package scenarios

import (
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate"
)

var (
	passes = regexp.MustCompile(`(?m)^pass \S+$`)
	checks = regexp.MustCompile(`(?m)^(expect|judge).*\n`)
)

// unsavedTime is for how long the manager may leave a change unsaved. Evicted pods are still terminating after that time.
const unsavedTime = 10 * time.Second

// disturbances holds what can happen to the manager during the event pass.
var disturbances = map[string]func(*simulate.Clock, time.Duration){
	"restart": restartTwice, "crash": crashEarly, "outage": stayDown, "upgrade": upgradeWithoutPromises,
	"rollback": rollBackAndUpgrade,
}

// restartTwice restarts the manager while its first steps take effect, and again while timers run.
func restartTwice(c *simulate.Clock, d time.Duration) {
	for _, after := range []time.Duration{min(unsavedTime, d), d / 2} {
		c.At(c.World.Now.Add(after), func() error {
			c.World.Restart()
			return nil
		})
	}
}

// crashEarly loses all changes of the first seconds, except for those that the executor saves at once.
func crashEarly(c *simulate.Clock, d time.Duration) {
	c.World.SaveLedger()
	saved := c.World.Checkpoint()
	isSavedFirst := func(step plan.Step) bool {
		e, isEviction := step.(plan.Evict)
		return isEviction && (e.Relocates || e.Beneficiary.UID != "")
	}
	c.Applied = func(p *plan.Plan) {
		if c.World.NeedsCheckpoint() || slices.ContainsFunc(p.Steps, isSavedFirst) {
			saved = c.World.Checkpoint()
		}
	}
	c.At(c.World.Now.Add(min(unsavedTime, d)), func() error {
		c.World.TakeOver(saved)
		return nil
	})
}

// stayDown lets the whole time pass without a manager.
func stayDown(c *simulate.Clock, d time.Duration) {
	saved := c.World.Stop()
	c.World.Advance(c.World.Now.Add(d))
	c.World.TakeOver(saved)
}

// upgradeWithoutPromises takes over from a release that did not save its promises.
func upgradeWithoutPromises(c *simulate.Clock, _ time.Duration) {
	c.World.SaveLedger()
	saved := c.World.Checkpoint()
	saved.Promises = nil
	c.World.TakeOver(saved)
}

// rollBackAndUpgrade takes over from a release that saved neither zones nor refusals, and that drops them if it finds any.
func rollBackAndUpgrade(c *simulate.Clock, _ time.Duration) {
	saved := c.World.Stop()
	for group, l := range saved.Launches {
		l.Zones, l.Refusals = nil, nil
		saved.Launches[group] = l
	}
	c.World.TakeOver(saved)
}

// TestCrashesStopNoWork checks that crashes make no scenario evict more pods or suspend more workloads. The expect lines do not apply,
// because everything may take longer.
func TestCrashesStopNoWork(t *testing.T) {
	for _, path := range scenarioFiles(t) {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !passes.Match(data) {
			continue
		}
		t.Run(scenarioName(path), func(t *testing.T) {
			t.Parallel()
			story := checks.ReplaceAll(data, nil)
			got, output := countStops(t, passes.ReplaceAll(story, []byte("$0 crash")))
			if got == 0 {
				return
			}
			if want, _ := countStops(t, story); got > want {
				t.Errorf("got %d stops, and %d without crashes:\n%s", got, want, output)
			}
		})
	}
}

// countStops runs a scenario, and counts the pods that it evicts and the workloads that it suspends.
func countStops(t *testing.T, story []byte) (stops int, output []byte) {
	s, output := runScenario(t, txtar.Parse(story))
	for _, p := range s.plans {
		for _, step := range p.Steps {
			switch step := step.(type) {
			case plan.Evict:
				stops += len(step.Pods)
			case plan.ResizeWorkerGroup:
				stops += len(step.RemovedWorkers)
			case plan.Suspend:
				stops++
			}
		}
	}
	return stops, output
}
