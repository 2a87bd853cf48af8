package replay

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
)

func TestEffortCountsOffersAndLimitsOfQueues(t *testing.T) {
	for name, change := range map[string]func(*Replay){
		"138 offers": func(r *Replay) {
			groups := r.Groups()
			groups["g5-xlarge"].Zones = make([]string, 138)
			r.Groups = func() map[string]*simulate.Group { return groups }
		},
		"jobs of eight sizes that wait at maxGPUs": func(r *Replay) { r.Config.Defaults.Scaling.MaxGPUs = new(int32(8)) },
		"the same limit in an annotation": func(r *Replay) {
			r.Queues = r.queues()
			r.Queues[0].Annotations = map[string]string{v1alpha1.ScalingAnnotation: "{maxGPUs: 8}"}
		},
	} {
		r := equalJobs(t, "100", 80_000, 10*time.Minute)
		for k := range r.Jobs {
			r.Jobs[k].GPUs = 1 + k%8
		}
		if err := r.checkSize(); err != nil {
			t.Fatalf("without %s: %v", name, err)
		}
		change(r)
		if err := r.checkSize(); err == nil || !strings.Contains(err.Error(), "simulate at most the first") {
			t.Errorf("with %s: got the error %v, want a refusal", name, err)
		}
	}
}
