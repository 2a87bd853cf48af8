package replay

import (
	"strings"
	"testing"
)

func TestAllSystemsGiveAJobItsModel(t *testing.T) {
	for model, hourly := range map[string]float64{"": 1, "N/A": 1, "A10G": 1, "l40s": 10} {
		r := replayOf(t, "1", "job,submit_s,duration_s,gpus,gpu_model\na,0,36000,1,"+model)
		other := r.Config.NodeGroups[0]
		other.Name, other.HourlyPrice = "g6e-xlarge", new(10**other.HourlyPrice)
		r.Config.NodeGroups = append(r.Config.NodeGroups, other)
		for _, s := range compare(t, r) {
			if s.Unfinished > 0 || s.Dollars < 10*hourly || s.Dollars > 11*hourly {
				t.Errorf("%s: ten hours on the model %q cost $%.2f, and %d jobs are unfinished", s.Name, model, s.Dollars, s.Unfinished)
			}
		}
		if _, surcharge := r.Surcharge(); r.LowerBound() != 10*hourly || surcharge != 0 {
			t.Errorf("ten hours on the model %q cost at least $%.2f and a surcharge of $%.2f", model, r.LowerBound(), surcharge)
		}
		if warnings := r.ModelWarnings(); len(warnings) > 0 {
			t.Errorf("got %q", warnings)
		}
	}
}

func TestModelsThatCannotBeHad(t *testing.T) {
	const header = "job,submit_s,duration_s,gpus,gpu_model\n"
	if _, _, err := ReadTrace(strings.NewReader(header + "a,0,60,1,H10")); err == nil || !strings.Contains(err.Error(), `line 2: gpu_model: "H10"`) {
		t.Errorf("got %v", err)
	}
	r := replayOf(t, "1", header+"a,0,60,1,H100\nb,0,60,1,")
	if got := r.ModelWarnings(); len(got) != 1 || !strings.Contains(got[0], "1 of the 2 jobs need the GPU model H100") {
		t.Errorf("got %q", got)
	}
}
