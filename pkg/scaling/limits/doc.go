// Package limits keeps the account of what the queues and the cluster use of their scaling limits and budgets. Buyers and the scheduler
// ask it whether a node may be bought, whether a pod may start, and what is in the way. They keep no tallies of their own.
package limits
