// Package rules says what a gang may do: which ways it may take and in which order, when it may evict or has to wait, which claims and
// standings it has, and what its monthly budgets allow.
//
// It places no pod and evicts none. It changes only the costs that have been set aside within the budgets, their report in the plan,
// and the time of the next decision. Asking about a gang may create its outcome, which is then still empty.
package rules
