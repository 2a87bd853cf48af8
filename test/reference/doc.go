// Package reference judges capmgr's decisions for small clusters by trying every placement, every set of victims and
// every purchase.
//
// It is written to be obviously right, not to be fast. It reads the Kubernetes objects of a simulated world by itself,
// and shares no code with the decision except kube-scheduler's filters. In particular, it takes the shape of a gang from
// the spec of its owner and not from the pods that exist, so it also sees the mistakes of capmgr's cache.
//
// The files build on each other in this order:
//
//   - cluster.go reads nodes, pods and queues, and gpumemory.go converts GPU memory to parts of GPUs.
//   - shapes.go and domains.go read workloads into the gangs of gangs.go.
//   - search.go finds a placement for some pods, and filters.go runs kube-scheduler's filters for it.
//   - limits.go and victims.go say what a gang may use, buy and evict.
//   - gpumodels.go and onemodel.go have the rules and checks for GPU models.
//   - budgets.go and idle.go have the rules and checks for monthly budgets and idle policies.
//   - slips.go has those for changes to Queues and PriorityClasses.
//   - judge.go and decision.go have the properties, and history.go remembers earlier plans for them.
//   - rights.go and harm.go check that evictions are permitted and take the right victims.
//   - prices.go and emptynodes.go check what is bought and what stays billed.
//   - order.go checks priorities and reservations, and quotas.go that a team gets and keeps its quota.
//   - waste.go tells violations from the waste that is only counted.
//   - statuses.go checks the numbers in statuses, with the checks in podfacts.go, queuefacts.go and nodefacts.go.
//   - shortcuts.go is the one check that runs the decision itself: once more, without its caches and classes.
//
// A violation is meant to be a fault of capmgr, so where the documentation leaves room, the reference demands less. It
// demands evictions for a quota or a priority, but not for a fair share or to move a victim, and it counts whole nodes
// against a queue's limits on nodes and cost.
//
// It knows the kinds and features that package generate draws. Of a node that has yet to boot, it knows the labels,
// taints, CPUs, memory and GPUs, but no other resources.
package reference
