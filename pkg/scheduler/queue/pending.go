package queue

// Pending returns the items that have not had their turn in this decision, in their order. The result must not be modified.
func (q *Queue) Pending() []*Item { return q.pending }
