package ledger

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"sigs.k8s.io/randfill"
)

// The documents are filled by reflection, so they also have the fields that will be added later.
func TestEncoderLosesNothing(t *testing.T) {
	filler := randfill.NewWithSeed(1).NilChance(0).NumElements(0, 3).Funcs(
		func(n *int64, c randfill.Continue) { *n = int64(c.Intn(3)-1) * c.Int63() },
		func(s *string, c randfill.Continue) {
			*s = []string{"", "team", `"a\b" {[`, "\x1b\n", c.String(0)}[c.Intn(5)]
		},
		func(at *time.Time, c randfill.Continue) {
			*at = []time.Time{{}, start, start.Add(time.Duration(c.Int63()))}[c.Intn(3)]
		},
	)
	for range 200 {
		var want, got document
		filler.Fill(&want)
		e := &encoder{}
		e.document(&want)
		if err := json.Unmarshal(e.text, &got); err != nil {
			t.Fatalf("%v in %s", err, e.text)
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("-want +got:\n%s", diff)
		}
	}
}
