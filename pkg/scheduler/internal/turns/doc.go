// Package turns decides who is served when, and records the result of each turn in the gang's outcome.
//
// phases.go has the order of the phases. Gangs with a claim go first (claims.go). Then the queues take turns (turns.go), in the order that
// queue.Tree.Pop determines from fair shares, priorities and ages. The package also reserves nodes for gangs that have found none,
// follows earlier purchases to their end, and stops the gangs that cannot go on.
//
// It may change the model, the outcomes and the evictions. It adds only reservations and updates of CapacityRequests to the plan.
package turns
