package scenarios

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

var (
	// stepTexts matches the checks of single steps, which a variant may take at another time.
	stepTexts = regexp.MustCompile(`(?m)^expect-step-text .*\n`)
	decisions = regexp.MustCompile(`(?m)^(run|apply)$`)
	gpuPods   = regexp.MustCompile(`(?m)^(.*\b(?:queue|replicas): .*)\bgpus: `)
	// onlyRayClusters matches what a scenario cannot do to the RayCluster of a RayJob, whose name is generated.
	onlyRayClusters = regexp.MustCompile(`(?m)^(scale|suspend|resume|delete) raycluster/|^\S+ pod/\S+-(worker|head)|` +
		`^rayJobs:|^kind: RayCluster|ray.io/cluster|^create (changed|oversized)|^expect-bound `)
	queueLists = regexp.MustCompile(`(?m)^queues:\n(?:- \{.*\}\n)+`)
	gpuGroups  = regexp.MustCompile(`(?m)^(  [\w-]+: \{type: g5\.\w+)([,}])`)
	// onlyDevicePlugins matches what a scenario cannot do with the GPUs of a DRA driver.
	onlyDevicePlugins = regexp.MustCompile(`dra: true|gpu-fraction|gpu-memory|\n(gpu-fails|fill-gpus)`)
)

var onlyVariant = flag.String("variants.only", "", "the one variant to play, instead of all")

// variants tell the story of a scenario by other means. One that does not apply returns the text unchanged.
var variants = map[string]func(scenario string) string{
	"restarts": func(s string) string {
		return passes.ReplaceAllString(decisions.ReplaceAllString(s, "$1\nrestart\ndecide-quietly"), "$0 restart")
	},
	"checked-per-node": func(s string) string { return gpuPods.ReplaceAllString(s, "${1}avoids: none, gpus: ") },
	"rayjobs": func(s string) string {
		if onlyRayClusters.MatchString(s) || !strings.Contains(s, "rayClusters:") {
			return s
		}
		// The reference does not model RayJobs, so only the expectations and the invariants are checked.
		return strings.NewReplacer("rayClusters:", "rayJobs:", "raycluster/", "rayjob/", "\njudge\n", "\n").Replace(s)
	},
	"below-a-parent": func(s string) string {
		if strings.Contains(s, `"depth":`) { // It checks where the queues are in the tree.
			return s
		}
		return queueLists.ReplaceAllStringFunc(s, addRootQueue)
	},
	"dra": func(s string) string {
		if onlyDevicePlugins.MatchString(s) {
			return s
		}
		return gpuGroups.ReplaceAllString(s, "$1, dra: true$2")
	},
}

// addRootQueue puts a list of queues below one that limits nothing.
func addRootQueue(list string) string {
	var b strings.Builder
	for line := range strings.Lines(list) {
		if !strings.Contains(line, "parent:") {
			line = strings.Replace(line, "}\n", ", parent: company}\n", 1)
		}
		b.WriteString(line)
	}
	return b.String() + "- {name: company}\n"
}

// TestVariants checks the expect lines of all scenarios, and the invariants, in each variant. The output may differ.
func TestVariants(t *testing.T) {
	for _, path := range scenarioFiles(t) {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		data = stepTexts.ReplaceAll(data, nil)
		for variant, retell := range variants {
			if *onlyVariant != "" && variant != *onlyVariant {
				continue
			}
			name, text := scenarioName(path)+"/"+variant, retell(string(data))
			if text == string(data) || !strings.Contains(text, "\nexpect") {
				continue
			}
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				runScenario(t, txtar.Parse([]byte(text)))
			})
		}
	}
}
