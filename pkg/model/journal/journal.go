// Package journal undoes changes.
//
// A decision tries out placements, evictions and purchases on one long-lived model of the cluster. Every change to the model is recorded
// together with a function that undoes it. A trial can therefore be rolled back as a whole, whatever it has changed.
package journal

// Journal holds the changes made since the decision began. The zero value is ready to use.
type Journal struct{ undo []func() }

// Record adds the function that undoes a change that has just been made.
func (j *Journal) Record(undo func()) { j.undo = append(j.undo, undo) }

// Checkpoint returns a marker for the current state, to which Rollback can return.
func (j *Journal) Checkpoint() int { return len(j.undo) }

// Rollback undoes all changes made since a checkpoint, in reverse order.
func (j *Journal) Rollback(checkpoint int) {
	for k := len(j.undo) - 1; k >= checkpoint; k-- {
		j.undo[k]()
	}
	clear(j.undo[checkpoint:])
	j.undo = j.undo[:checkpoint]
}
