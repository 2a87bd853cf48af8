package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckManifests(t *testing.T) {
	const (
		namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: chat}}\n---\n"
		config    = "apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n"
		service   = `{apiVersion: ray.io/v1, kind: RayService, metadata: {name: chat, annotations: {ray.io/initializing-timeout: 10m}},
spec: {rayClusterConfig: {workerGroupSpecs: [{groupName: gpu, labels: {ray.io/accelerator-type: a10g}}]}}}`
	)
	worker := func(fields string) string {
		return "{apiVersion: ray.io/v1, kind: RayJob, metadata: {name: a}, spec: {rayClusterSpec: {workerGroupSpecs: [{" + fields + "}]}}}"
	}
	queue := func(name, spec string) string {
		return "{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: " + name + "}, spec: {" + spec + "}}"
	}
	for _, c := range []struct {
		file, want string
		fails      bool
	}{
		{"{apiVersion: ray.io/v1, kind: RayJob, spec: {clusterSelector: {ray.io/cluster: shared}}}", "use rayClusterSpec", false},
		{namespace + service, "checked 1 RayService: chat", false},
		{namespace + namespace, "did not check namespace/chat", false},
		{namespace, "did not check namespace/chat", false},
		{"{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: gpu}}", "did not check nodepool/gpu", false},
		{"{apiVersion: kustomize.config.k8s.io/v1beta1, kind: Kustomization}", "did not check kustomization", false},
		{"{apiVersion: capmgr.io/v1alpha1, kind: CapacityRequest, metadata: {name: a}}", "did not check capacityrequest/a", false},
		{"{apiVersion: ray.io/v1, kind: RayJbo, metadata: {name: a}}", "did you mean RayJob?", true},
		{"apiVersion: config.capmgr.io/v1alpha1\nkind: Config", "kind", true},
		{"apiVersion: v1\nkind: CapacityManagerConfiguration", "apiVersion", true},
		{namespace + "apiVersion: config.capmgr.io/v1alpha1\nkind: Config", "kind", true},
		{service, `does not know the model "a10g"`, false},
		{service, "fails this RayService for good", false},
		{"apiVersion: scheduling.run.ai/v2\nkind: Queue\nmetadata: {name: a}\nspec: {resources: {gpu: {limits: 8}}}", "spec.resources.gpu.limits", false},
		{worker("minReplica: 4"), `unknown field "spec.rayClusterSpec.workerGroupSpecs[0].minReplica"`, false},
		{worker("minReplica: 4, labels: {ray.io/accelerator-type: a10g}"), `does not know the model "a10g"`, false},
		{worker(`replicas: "4"`), "workerGroupSpecs.replicas: must be a whole number without quotes", true},
		{worker("rayStartParams: {num-cpus: 0}"), `rayStartParams["num-cpus"]: must be a string in quotes`, true},
		{worker("template: {spec: {containers: [{resources: {limits: {cpu: 1, memory: 8GB}}}]}}"),
			`resources.limits.memory: must be a quantity such as 4, 500m or 8Gi; got "8GB"`, true},
		{"{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {paralelism: 4}}", `unknown field "spec.paralelism"`, false},
		{queue("a", "resources: {gpu: {limit: 1,000}}"), "a number seems to have a comma", false},
		{queue("a", "resources: {memory: {quota: 64Gi}}"), "spec.resources.memory.quota: must be a number without quotes or a unit", true},
		{queue("a", "reclaimMinRuntime: 4 hours"), `spec.reclaimMinRuntime: must be a duration such as 90s, 30m or 4h; got "4 hours"`, true},
		{queue("Team_A", ""), `metadata.name: "Team_A" is not a valid name`, true},
		{queue("a", "parentQueue: Research"), `spec.parentQueue: "Research" is not a valid name`, true},
		{queue(strings.Repeat("a", 64), ""), "too long for the label", false},
		{"policies: {enabled: true}", "replace `enabled: true` with `enforce: true`", true},
		{"policies: {enabled: false}", "is valid", false},
		{namespace + "no: kind", "document 2", true},
		{namespace + config, "checked the configuration", false},
		{namespace + config, "a file of its own", false},
		{"# Ours.\n---\n" + config + "--- # Theirs.\n" + service, "checked 1 RayService: chat", false},
		{namespace + config + "nodeGrups: []", "nodeGrups", true},
		{config + "---\ndefaultQueue: default", "only one YAML document", true},
		{namespace + config + "---\n" + config, "only one YAML document", true},
	} {
		path := filepath.Join(t.TempDir(), "file.yaml")
		if err := os.WriteFile(path, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		cmd := NewCheckCommand()
		cmd.SetArgs([]string{path})
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		if err := cmd.Execute(); (err != nil) != c.fails || !strings.Contains(out.String(), c.want) {
			t.Errorf("got the error %v and the output %q, want %q", err, &out, c.want)
		}
	}
}
