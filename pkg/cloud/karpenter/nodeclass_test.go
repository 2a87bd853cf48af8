package karpenter

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/cloud"
)

func TestKubeletSettings(t *testing.T) {
	for settings, less := range map[string]struct{ milliCPU, memoryMiB int64 }{
		"": {},
		`systemReserved: {cpu: "1", memory: 1Gi}`: {1000, 1024},
		"kubeReserved: {cpu: 500m}":               {420, 0},
		"evictionHard: {memory.available: 1Gi}":   {0, 924},
		"evictionHard: {memory.available: 20%}":   {0, 2931},
		"maxPods: 110":                            {0, 572},
		"kubeReserved: 1Gi":                       {},
		"maxPods: vcpus * 8":                      {},
	} {
		inCluster(t, settings, func(c *cluster) {
			c.change("spec: {block", "spec: {kubelet: {"+settings+"}, block")
			g := group("g5.xlarge")
			usual, got := g.Pool.Template, c.observe(g)[0].Template
			if cpu, memory := usual.MilliCPU-got.MilliCPU, (usual.Memory-got.Memory)>>20; cpu != less.milliCPU || memory != less.memoryMiB {
				c.Errorf("a node offers %dm and %d MiB less, want %+v", cpu, memory, less)
			}
		})
	}
}

func TestAutoModeKeepsItsExpiryAndUsesTheLocalDisk(t *testing.T) {
	b := &blueprint{}
	b.Spec.Template.Spec = claimSpec{NodeClassRef: classReference{Group: autoModeGroup}, ExpireAfter: "336h"}
	if got := b.newClaim("a", "us-east-1a", cloud.LaunchRequest{Group: group("g5.2xlarge")}).Spec.ExpireAfter; got != "336h" {
		t.Errorf("expireAfter is %s", got)
	}
	for size, want := range map[string]int64{"80Gi": 371, "1000Gi": 889} {
		b.class.Spec.EphemeralStorage.Size = size
		if got := b.storageGiB("g5.2xlarge"); got != want {
			t.Errorf("with %s, got %d GiB, want %d", size, got, want)
		}
	}
}

func TestWeight(t *testing.T) {
	inCluster(t, "of the NodePool", func(c *cluster) {
		c.change("\n  template:", "\n  weight: 50\n  template:")
		if got := c.observe(group("g5.xlarge"))[0].Weight; got != 50 {
			c.Errorf("got %d", got)
		}
	})
}
