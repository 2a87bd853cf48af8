package fakeaws

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// faults holds the active faults, oldest first. The lock of state guards it.
type faults struct {
	next int
	list []*activeFault
}

func (fs *faults) add(f Fault, now time.Time) (Fault, error) {
	if err := f.validate(field.NewPath("fault")).ToAggregate(); err != nil {
		return Fault{}, err
	}
	fs.next++
	f.ID = fmt.Sprintf("fault-%d", fs.next)
	f.Struck = 0
	a := &activeFault{Fault: f, from: now.Add(f.After.of())}
	if f.Lasts != nil {
		a.until = a.from.Add(f.Lasts.of())
	}
	fs.list = append(fs.list, a)
	return f, nil
}

// remove removes the fault with this ID, or all faults if id is empty. It returns how many it has removed.
func (fs *faults) remove(id string) int {
	kept := fs.list[:0:0]
	for _, f := range fs.list {
		if id != "" && f.ID != id {
			kept = append(kept, f)
		}
	}
	removed := len(fs.list) - len(kept)
	fs.list = kept
	return removed
}

func (fs *faults) all() []Fault {
	out := make([]Fault, 0, len(fs.list))
	for _, f := range fs.list {
		out = append(out, f.Fault)
	}
	return out
}

// refuseLaunch returns the fault that refuses to launch one more instance in the group, or nil. The instance counts
// against the allowance of each fault only if no fault refuses it, so that a refusal by one fault does not use up the
// allowance of another.
func (fs *faults) refuseLaunch(g *group, now time.Time) *activeFault {
	var limits []*activeFault
	for _, f := range fs.list {
		if (f.Kind != InsufficientCapacity && f.Kind != QuotaExceeded) || !f.active(now) || !f.matchesGroup(g) {
			continue
		}
		if f.Allow == 0 {
			f.Struck++
			return f
		}
		limits = append(limits, f)
	}
	for _, f := range limits {
		f.Allow--
	}
	return nil
}

// triggerInstanceFault checks whether a fault of this kind applies to a new instance of the group.
func (fs *faults) triggerInstanceFault(kind FaultKind, g *group, now time.Time) *activeFault {
	for _, f := range fs.list {
		if f.Kind == kind && f.active(now) && f.matchesGroup(g) {
			f.Struck++
			return f
		}
	}
	return nil
}

// triggerCallFault returns the fault of one of these kinds that applies to the call, or nil if there is none.
func (fs *faults) triggerCallFault(service, operation string, now time.Time, kinds ...FaultKind) *activeFault {
	for _, f := range fs.list {
		for _, kind := range kinds {
			if f.Kind == kind && f.active(now) && f.matchesCall(service, operation) {
				f.Struck++
				return f
			}
		}
	}
	return nil
}
