package overview_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// BenchmarkCrowdedCluster compares the overview with the decision that it describes. An open page asks for an overview
// after every decision, and each of its remedies is a small decision of its own.
func BenchmarkCrowdedCluster(b *testing.B) {
	s := incidents.Crowded(12, 10, 500, 200)
	b.Run("decision", func(b *testing.B) {
		for b.Loop() {
			incidents.Decide(s)
		}
	})
	b.Run("overview", func(b *testing.B) {
		in := incidents.Decide(s)
		for b.Loop() {
			overview.Of(in)
		}
	})
}
