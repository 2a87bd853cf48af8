package admin

import (
	"io"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/test/fakes/fakekarpenter"
)

// The limits from eks init pay for four GPUs, and the first team may be promised more.
func TestCapacityWarnings(t *testing.T) {
	provider := karpenter.New(newKarpenter(&fakekarpenter.SimpleCloud{}, nodePool("gpu", "g5", "")))
	var out strings.Builder
	if err := (eksInit{out: &out, notes: io.Discard}).configureNodePools(t.Context(), provider, []string{"gpu"}); err != nil {
		t.Fatal(err)
	}
	c, err := config.Decode([]byte(out.String()))
	if err != nil {
		t.Fatal(err)
	}
	api := fake.NewClientBuilder().WithScheme(manager.Scheme()).Build()
	for gpus, want := range map[int32]string{4: "", 8: "only 4 GPUs, but the quotas of the queues add up to 8"} {
		team := queueOptions{name: "team", gpus: gpus, limit: gpus, hourlyCost: new(dollars(20))}
		got := strings.Join(capacityWarnings(t.Context(), api, provider, c, nil, team.queue()), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("with %d GPUs, got %q, want %q", gpus, got, want)
		}
	}
}
