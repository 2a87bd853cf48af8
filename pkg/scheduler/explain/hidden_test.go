package explain

import (
	"errors"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// Package tenancy checks the messages of all scenarios. No scenario reaches those in this test, which have to remain
// good sentences when their names and quotations are left out.
func TestWordingForStrangers(t *testing.T) {
	fitError := errors.New("volume secret-data not found")
	for want, text := range map[string]func(*fixture) message.Text{
		"At least 10 other workloads of another queue come first": func(f *fixture) message.Text {
			f.findNoNode(placement.Obstacle{Kind: placement.Full})
			var s plan.Status
			f.x.addPlace(f.Outcome, f.Info, maxPlaces+1, &s)
			return s.NextAction
		},
		"one of its nodes has an unhealthy GPU: GPU-0 (XID 79)": func(f *fixture) message.Text {
			f.addRunningPod()
			makeGPUUnhealthy(f)
			return f.x.statusOf(f.Outcome, f.Info).Warning
		},
		"claim data-1 has no volume": func(f *fixture) message.Text {
			awaitVolumes("ProvisioningFailed: cannot read Secret secret-key")(f)
			return f.x.statusOf(f.Outcome, f.Info).Message
		},
		"granted by another queue": func(f *fixture) message.Text {
			return resizeText(f.Gang, "w", plan.Granted, message.Text{})
		},
		"the fit check failed": func(f *fixture) message.Text {
			return f.x.Text(&facts.Result{Err: fitError, Item: f.item(1)})
		},
	} {
		if got := text(newFixture()).For(stranger{}).String(); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

// An error of the fit check is shown to the namespace of the gang that it is about. The result for a CapacityBuffer has
// no gang, so only operators get its error.
func TestWhoReadsFitErrors(t *testing.T) {
	f := newFixture()
	err := errors.New("volume data not found")
	ofGang, ofBuffer := f.x.Text(&facts.Result{Err: err, Item: f.item(1)}), f.x.Text(&facts.Result{Err: err})
	operator := plan.ReaderOf(f.x.Snapshot, "")
	operator.Nodes = true
	for name, test := range map[string]struct {
		text   message.Text
		reader message.Reader
		quotes bool
	}{
		"gang, its namespace":     {ofGang, plan.ReaderOf(f.x.Snapshot, "ml"), true},
		"gang, another namespace": {ofGang, plan.ReaderOf(f.x.Snapshot, "vision"), false},
		"buffer, a namespace":     {ofBuffer, plan.ReaderOf(f.x.Snapshot, "ml"), false},
		"buffer, an operator":     {ofBuffer, operator, true},
	} {
		if got := test.text.For(test.reader).String(); strings.Contains(got, err.Error()) != test.quotes {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
