// Package decision owns what one decision has found so far: the outcome of each gang, the evictions, the open purchases, and the plan.
// It also divides gangs into items, and answers the questions that several of the later packages share.
//
// It chooses nothing. It changes the model only by marking idle and blocked gangs as victims that lose nothing, and by taking back
// placements on request.
package decision
