package e2e

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/configured"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/test/conformance/releases"
	"github.com/capmgr/capmgr/test/docs"
	"github.com/capmgr/capmgr/test/framework/adminshell"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// renderChart returns the objects of the chart, or Helm's error.
func renderChart(t *testing.T, args ...string) (string, error) {
	bin, _ := outputDirs(t)
	cmd := exec.CommandContext(t.Context(), filepath.Join(bin, "helm"), append([]string{"template", "capmgr", "../../deploy/chart"}, args...)...)
	cmd.Env = append(os.Environ(), helmGC)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

const webhookConfiguration = "\nkind: MutatingWebhookConfiguration\n"

func TestChartRefusesLeftOutSettings(t *testing.T) {
	inParallel(t)
	const webhook, queue = "`webhook: {}`, or `webhook: null`", "`defaultQueue: default`, or `defaultQueue: \"\"`"
	for name, c := range map[string]struct {
		settings, set string
		want          []string
	}{
		"both":                   {want: []string{webhook, queue}},
		"webhook":                {settings: "defaultQueue: default", want: []string{webhook}},
		"default queue":          {settings: "webhook: {}", want: []string{queue}},
		"quoted key":             {settings: "defaultQueue: default\n\"webhook\":", want: []string{webhook}},
		"keys without values":    {settings: "webhook: # port: 1\ndefaultQueue:", want: []string{webhook, queue}},
		"turned off":             {settings: turnedOff},
		"turned off by values":   {set: "configOverrides.webhook=null,configOverrides.defaultQueue="},
		"values against a file":  {settings: "webhook: {}\ndefaultQueue: default", set: "configOverrides.webhook=null"},
		"an observer needs none": {set: "observeOnly=true"},
	} {
		out, err := renderChart(t, "--set-literal=config="+configHeader+c.settings, "--set="+c.set)
		got := slices.DeleteFunc([]string{webhook, queue}, func(choices string) bool { return !strings.Contains(out, choices) })
		if !slices.Equal(got, c.want) || (err == nil) != (c.want == nil) || strings.Contains(out, webhookConfiguration) {
			t.Errorf("%s: got %v and %.500s, want the choices %q, and no webhook", name, err, out, c.want)
		}
	}
}

// TestUpgradeWithLeftOutSettings shows that the chart refuses a file only if it would turn something off.
func TestUpgradeWithLeftOutSettings(t *testing.T) {
	repeatsStoryOf(t, TestChartRefusesLeftOutSettings)
	inParallel(t)
	b, bare := startControlPlane(t), "--set-literal=config="+configHeader
	isRefused := func(args ...string) bool {
		out, err := b.tryHelm(t, append([]string{"upgrade", "capmgr", filepath.Join(b.root, "deploy", "chart"), "--reset-then-reuse-values"}, args...)...)
		if err != nil && !strings.Contains(out, "config has no webhook") {
			t.Fatalf("%v\n%s", err, out)
		}
		return err != nil
	}
	b.install(t, bare, "--set=observeOnly=true")
	if !isRefused("--set=observeOnly=false") {
		t.Error("an observer took over without a webhook")
	}
	b.install(t, "--reset-values")
	if !isRefused(bare) {
		t.Error("a file has turned off the webhook")
	}
	b.helm(t, "upgrade", "capmgr", filepath.Join(checkOut(t, releases.Last), "deploy", "chart"), bare)
	if isRefused() {
		t.Error("the values of an installation without a webhook are refused")
	}
	if got := b.kubectl(t, "-n=capmgr-system", "get", "configmap/capmgr-config", `-o=jsonpath={.data.config\.yaml}`); got != configHeader {
		t.Errorf("the upgrade has changed the configuration to:\n%s", got)
	}
}

// completeConfigurations returns the configurations that the manual shows or links to as a whole, by their place.
func completeConfigurations(t *testing.T) map[string]string {
	pages, err := docs.ReadPages("../..")
	noError(t, err)
	all := map[string]string{}
	for _, p := range pages {
		for _, b := range p.Blocks {
			if strings.Contains(b.Text, configHeader) {
				all[p.Path+":"+strconv.Itoa(b.Line)] = b.Text
			}
		}
	}
	files, err := filepath.Glob("../../deploy/*/config.yaml")
	noError(t, err)
	if len(all) == 0 || len(files) == 0 {
		t.Fatal("the examples were not found")
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		noError(t, err)
		all[strings.TrimPrefix(path, "../../")] = string(text)
	}
	return all
}

// TestConfigurationsOfTheManual checks what the chart makes of each configuration. It must assign Ray pods to capmgr and to a queue, and
// let no queue buy without a limit.
func TestConfigurationsOfTheManual(t *testing.T) {
	inParallel(t)
	for place, text := range completeConfigurations(t) {
		if out, err := renderChart(t, "--set-literal=config="+text); err != nil || !strings.Contains(out, webhookConfiguration) {
			t.Errorf("%s: the chart installs no webhook: %v\n%.500s", place, err, out)
		}
		c, err := config.Decode([]byte(text))
		noError(t, err)
		if c.DefaultQueue == "" {
			t.Errorf("%s has no default queue", place)
		}
		s := &snapshot.Snapshot{}
		configured.AddLimits(s, c)
		for _, queue := range append(slices.Collect(maps.Keys(c.Queues)), "any-other") {
			settings := slices.Collect(limits.SettingsOf(s, []string{queue}))
			isLimit := func(l limits.Settings) bool { return l.MaxGPUs != nil || l.MaxHourlyCost != nil }
			if len(settings) > 0 && !slices.ContainsFunc(settings, isLimit) {
				t.Errorf("%s lets queue %s buy without a limit", place, queue)
			}
		}
	}
}

// TestQueuesUnderConfigurationsOfTheManual applies each configuration as the manual says. A job with two GPUs, which names neither capmgr
// nor a queue, must then wait at the limit of its queue, although a node has room for it.
func TestQueuesUnderConfigurationsOfTheManual(t *testing.T) {
	repeatsStoryOf(t, TestConfigurationsOfTheManual)
	inParallel(t)
	_, share := outputDirs(t)
	e := adminshell.Start(t, stack.Options{
		AWS: stack.AWSConfig(), CRDs: []string{"../fakes/fakekarpenter/crds.yaml", filepath.Join(share, "autoscaler", "crds")},
	})
	noError(t, e.AddNode(t.Context(), "system", "64", "256Gi", 0))
	noError(t, e.AddNode(t.Context(), "gpu", "64", "256Gi", 8))
	// The webhooks get more time, because pods would otherwise miss them at random on a busy machine.
	e.Run(t, `cp -r "$ROOT/deploy" .; sed -i 's/timeoutSeconds: .*/timeoutSeconds: 30/' deploy/chart/templates/webhook.yaml
		helm install capmgr deploy/chart --namespace capmgr-system --create-namespace --wait
		kubectl patch queues.scheduling.run.ai default --type merge --patch '{"spec":{"resources":{"gpu":{"limit":1}}}}'`)
	commands := documentedCommands(t, docs.Installation)["docs/admin/operations.md"]
	apply := commands[slices.IndexFunc(commands, func(c docs.Command) bool { return c.Section == "Change the configuration" })]
	for place, text := range completeConfigurations(t) {
		t.Run(place, func(t *testing.T) {
			noError(t, os.WriteFile(filepath.Join(e.Home, "config.yaml"), []byte(text), 0o600))
			e.Expect(t, "capmgr check config.yaml", "config.yaml is valid")
			e.Run(t, apply.Text+"\nkubectl -n capmgr-system rollout status deployment/capmgr --timeout 4m")
			e.AwaitPods(t, "app.kubernetes.io/name=capmgr,pod-template-hash", 2, 0)
			e.Run(t, "kubectl apply -f deploy/karpenter/rayjob.yaml")
			e.Await(t, "capmgr explain rayjob/first", "(?s)in queue default.*ExceedsLimit")
			e.AwaitPods(t, "ray.io/is-ray-node=yes", 0, 3)
			e.Expect(t, "kubectl get pods -l ray.io/is-ray-node=yes -o jsonpath={..schedulerName}", "capmgr capmgr capmgr")
			e.Run(t, "kubectl delete rayjob first --cascade=foreground")
		})
	}
}
