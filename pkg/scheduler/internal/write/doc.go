// Package write turns the outcomes and evictions of a decision into the plan: its steps, the sizes of worker groups, the promises and
// the statuses.
//
// statuses.go says which gangs get a new status. The reason of a status comes from the gang's result, which package choose or package
// rules has returned, and its sentences come from package explain.
//
// The package changes the plan and the cached statuses. It tries out further workers for Ray's autoscaler, but leaves no change in the
// model.
package write
