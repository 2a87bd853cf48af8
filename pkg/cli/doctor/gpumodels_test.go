package doctor

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// The cluster can buy A10Gs, and has one node of its own.
func TestQueuesWithoutAModel(t *testing.T) {
	const both = "{H100: {quota: 8}, A10G: {quota: 8}}"
	for name, c := range map[string]struct{ nodeType, owner, parent, team, want string }{
		"no annotation":         {nodeType: "p5.48xlarge"},
		"one model is for all":  {nodeType: "p5.48xlarge", owner: "{H100: {quota: 8}}"},
		"limits divide nothing": {nodeType: "p5.48xlarge", owner: "{H100: {quota: 8}, A10G: {limit: 8}}"},
		"all are divided":       {nodeType: "p5.48xlarge", owner: both, want: "queue/team"},
		"a quota for one":       {nodeType: "p5.48xlarge", owner: both, team: "{a10g: {quota: 1}}"},
		"only for the parent":   {nodeType: "p5.48xlarge", owner: both, parent: both, want: "queue/team"},
		"none for the parent":   {nodeType: "p5.48xlarge", owner: both, parent: "{A10G: {quota: 0}}", team: "{A10G: {quota: 1}}", want: "queue/team"},
		"for an absent model":   {nodeType: "p5.48xlarge", owner: both, team: "{T4: {quota: 1}}", want: "queue/team"},
		"a node of no model":    {nodeType: "custom", owner: both},
	} {
		config, node := &v1alpha1.Config{}, &corev1.Node{}
		if err := yaml.Unmarshal([]byte("nodeGroups: [{name: g, provider: unschedulablePods, instanceType: g5.xlarge}]"), config); err != nil {
			t.Fatal(err)
		}
		v1alpha1.SetDefaults(config)
		node.Name, node.Labels = "n", map[string]string{corev1.LabelInstanceTypeStable: c.nodeType}
		node.Status.Allocatable = corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("8")}
		queues := map[string]*queuev2.Queue{}
		for name, annotation := range map[string]string{"owner": c.owner, "parent": c.parent, "team": c.team} {
			queues[name] = &queuev2.Queue{Spec: queuev2.QueueSpec{Resources: &queuev2.QueueResources{}}}
			queues[name].Spec.Resources.GPU.Quota, queues[name].Annotations = 16, map[string]string{v1alpha1.GPUModelsAnnotation: annotation}
		}
		queues["team"].Spec.ParentQueue = "parent"
		d := &Doctor{Config: config, API: fake.NewClientBuilder().WithObjects(node).Build()}
		findings, err := d.queuesWithoutModel(t.Context(), d.limitsOf(queues))
		var got []string
		for _, f := range findings {
			got = append(got, f.Object)
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %+v and %v, want %q", name, findings, err, c.want)
		}
	}
}
