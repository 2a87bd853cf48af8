package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// Printer prints the results of the explain command.
type Printer struct {
	Out           io.Writer
	JSON, Verbose bool
	Now           time.Time
	// ModelUses returns what a queue uses of each named GPU model, as far as that is known. It may be nil.
	ModelUses func(queue string) []overview.ModelUse
}

// PrinterOf returns a Printer that follows the flags of the explain command.
func PrinterOf(cmd *cobra.Command, now time.Time) Printer {
	return Printer{
		Out:     cmd.OutOrStdout(),
		Now:     now,
		JSON:    cmd.Flag("output").Value.String() == "json",
		Verbose: cmd.Flag("verbose").Value.String() == "true",
	}
}

// explanation is what is known about a gang.
type explanation struct {
	plan.Status

	Considered *plan.Details              `json:"details,omitempty"`
	Requests   []v1alpha1.CapacityRequest `json:"capacityRequests,omitempty"`
}

// Statuses prints the statuses of a workload. Each is followed by the CapacityRequests that were made for its gang.
func (p Printer) Statuses(statuses []plan.Status, requests []v1alpha1.CapacityRequest) error {
	var all []explanation
	for _, s := range statuses {
		own := slices.DeleteFunc(slices.Clone(requests), func(r v1alpha1.CapacityRequest) bool {
			return string(r.Spec.Gang.UID) != s.Gang.UID
		})
		slices.SortStableFunc(own, func(a, b v1alpha1.CapacityRequest) int {
			return cmp.Compare(a.Spec.Attempt, b.Spec.Attempt)
		})
		for k := range own {
			own[k].ManagedFields = nil
		}
		all = append(all, explanation{s, s.Details, own})
	}
	if p.JSON {
		return PrintJSON(p.Out, map[string]any{"statuses": all})
	}
	out := p.Out
	for k, e := range all {
		if k > 0 {
			fmt.Fprintln(out)
		}
		if !p.Verbose {
			e.Background = message.Text{}
		}
		printStatus(out, e.Status, p.Now, terminal.Width(out))
		if p.Verbose {
			printDetails(out, e.Status)
		}
		printRequests(out, e.Requests)
	}
	return nil
}
